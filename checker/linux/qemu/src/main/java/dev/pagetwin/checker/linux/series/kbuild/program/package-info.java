/** Compiles a user's C program or a kernel selftest, and packs it to run in a guest. */
package dev.pagetwin.checker.linux.series.kbuild.program;
