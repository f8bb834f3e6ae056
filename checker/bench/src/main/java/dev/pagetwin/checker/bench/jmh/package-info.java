/** Benchmarks of the reference implementation. */
package dev.pagetwin.checker.bench.jmh;
