/** Counts the operations, races and properties that runs have reached. */
package dev.pagetwin.checker.model.coverage;
