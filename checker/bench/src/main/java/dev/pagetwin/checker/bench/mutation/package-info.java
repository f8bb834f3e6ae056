/** Mutation testing: changes impl in small ways, and counts the changes that the checker finds. */
package dev.pagetwin.checker.bench.mutation;
