/** Reads a built kernel: its symbols, its line table and its call graph. */
package dev.pagetwin.checker.linux.series.coverage.binary;
