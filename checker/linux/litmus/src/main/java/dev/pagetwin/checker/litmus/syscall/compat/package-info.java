/** Compares a program's run on a patched kernel with its run on the base, to find changes that break user space. */
package dev.pagetwin.checker.litmus.syscall.compat;
