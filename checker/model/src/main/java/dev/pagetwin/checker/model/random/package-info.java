/** Plans and executes the runs of a seeded random search. */
package dev.pagetwin.checker.model.random;
