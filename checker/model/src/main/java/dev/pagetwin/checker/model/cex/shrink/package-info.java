/** Shrinks a failing list of operations while preserving the failure. */
package dev.pagetwin.checker.model.cex.shrink;
