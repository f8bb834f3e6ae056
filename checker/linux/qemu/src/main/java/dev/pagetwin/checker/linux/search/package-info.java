/**
 * The one loop of a search on a kernel: strategies propose jobs, an engine runs them, and all learn from the results.
 */
package dev.pagetwin.checker.linux.search;
