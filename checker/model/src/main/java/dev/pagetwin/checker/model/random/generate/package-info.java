/** Chooses the steps of one random run from the live twin: single steps, waves at real sizes, and the ending. */
package dev.pagetwin.checker.model.random.generate;
