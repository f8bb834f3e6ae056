/** Chooses the steps of one random run from the live twin: single steps, races, and stress runs at real sizes. */
package dev.pagetwin.checker.model.random.generate;
