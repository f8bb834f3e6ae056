/** Reads a patch series, builds its kernels and maps its lines to their instructions. */
package dev.pagetwin.checker.linux.series;
