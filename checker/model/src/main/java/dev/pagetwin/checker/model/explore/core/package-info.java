/** The search of the cores of the specification, and what ties each core to the running code. */
package dev.pagetwin.checker.model.explore.core;
