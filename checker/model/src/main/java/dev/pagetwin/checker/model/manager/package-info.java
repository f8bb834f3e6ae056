/** Puts the manager of {@code impl} under the property of {@code Memory}, on small machines and with devices. */
package dev.pagetwin.checker.model.manager;
