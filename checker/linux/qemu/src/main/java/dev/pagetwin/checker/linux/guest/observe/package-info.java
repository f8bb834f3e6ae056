/** A guest's page states and counters, as values. */
package dev.pagetwin.checker.linux.guest.observe;
