/** Runs programs on a kernel, and checks results, page tables, console and leaks. */
package dev.pagetwin.checker.linux.oracle;
