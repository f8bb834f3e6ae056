/** Continues a failed run to find the effect that a user would see. */
package dev.pagetwin.checker.model.harm;
