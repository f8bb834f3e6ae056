/**
 * The commands on a source tree with a patch series. They build the kernel with and without the patches, test both with
 * the classes of the parent package, measure which changed lines ran, and find the patch that causes each failure.
 * Start reading at {@code LinuxRun}.
 */
package dev.pagetwin.checker.linux.run.tree;
