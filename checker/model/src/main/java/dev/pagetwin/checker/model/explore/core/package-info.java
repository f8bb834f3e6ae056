/** The search of the core specification, and the table that ties the operations to its steps. */
package dev.pagetwin.checker.model.explore.core;
