/** The targets, and the runs behind the commands: each combines a search with its report. */
package dev.pagetwin.checker.model.check;
