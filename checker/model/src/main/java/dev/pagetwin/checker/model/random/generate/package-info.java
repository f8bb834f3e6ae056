/** Chooses the steps of one random run from the live twin: single steps, stress runs at real sizes, and the cleanup. */
package dev.pagetwin.checker.model.random.generate;
