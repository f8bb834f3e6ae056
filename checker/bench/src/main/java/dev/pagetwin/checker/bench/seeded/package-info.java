/** How many seeded bugs the default search finds without the help of their own counterexamples. */
package dev.pagetwin.checker.bench.seeded;
