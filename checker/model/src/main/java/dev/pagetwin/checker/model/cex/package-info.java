/** Counterexample (.cex) files: data model, printer, parser and replay. */
package dev.pagetwin.checker.model.cex;
