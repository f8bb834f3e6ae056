/**
 * Decides from gcc's preprocessed output whether changed headers leave an object's code and data alone, and corrects
 * the line numbers of such an object. Start at {@link dev.pagetwin.checker.linux.series.reuse.TranslationUnit}.
 */
package dev.pagetwin.checker.linux.series.reuse;
