/** Builds a private copy of the user's tree with its own kbuild, and caches the kernels by content. */
package dev.pagetwin.checker.linux.series.kbuild;
