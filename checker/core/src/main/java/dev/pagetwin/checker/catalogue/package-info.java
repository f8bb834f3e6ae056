/** Looks up designs and seeded bugs by name. The module {@code models} provides them. */
package dev.pagetwin.checker.catalogue;
