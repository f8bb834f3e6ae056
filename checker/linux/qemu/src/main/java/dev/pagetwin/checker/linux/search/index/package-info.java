/** The index of a base kernel: for each function, the cheap tests that enter it. */
package dev.pagetwin.checker.linux.search.index;
