/** Seeded random test generation and coverage measurement. */
package dev.pagetwin.checker.model.random;
