/**
 * The reports of a run on a kernel, as text, JSON and HTML. Nothing here runs a kernel. Start reading at
 * {@code KernelSummary}, which collects the results, and at {@code KernelReport}, which prints them.
 */
package dev.pagetwin.checker.linux.report;
