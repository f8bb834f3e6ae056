/**
 * Mutation analysis in one warm JVM. Each test first runs once with probes, which record the mutants that would make a
 * difference to it. Then each mutant is swapped in as one class, and gets only those tests.
 */
package dev.pagetwin.checker.bench.mutation;
