/** Turns a failing run into a short counterexample, with its harm and the proof of its length. */
package dev.pagetwin.checker.model.explain;
