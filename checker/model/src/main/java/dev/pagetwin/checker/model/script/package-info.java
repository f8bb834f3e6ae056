/** Runs tests that a person has written. */
package dev.pagetwin.checker.model.script;
