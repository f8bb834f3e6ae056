/** Measures how many seeded bugs jqwik finds, and how many the default search finds without their counterexamples. */
package dev.pagetwin.checker.bench.seeded;
