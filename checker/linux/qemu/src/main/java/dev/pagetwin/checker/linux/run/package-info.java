/**
 * The commands on a booted kernel: search, replay, shrink, and the user's own tests. They connect the search strategies
 * to the judge and to the report. Start reading at {@code KernelTarget} and {@code KernelRun}. The subpackage
 * {@code tree} builds kernels from source, and uses these commands on them.
 */
package dev.pagetwin.checker.linux.run;
