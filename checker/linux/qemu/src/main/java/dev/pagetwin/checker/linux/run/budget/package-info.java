/** Decides how long a search may go on: its time limit, its extension, and the extra budget for judging failures. */
package dev.pagetwin.checker.linux.run.budget;
