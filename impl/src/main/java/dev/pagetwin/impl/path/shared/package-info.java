/**
 * What all chapters use: the state of the kernel ({@link dev.pagetwin.impl.path.shared.Core}), the base class of the
 * paths, common preconditions, and helpers that allocate, map and release pages. This package uses no chapter.
 */
package dev.pagetwin.impl.path.shared;
