/** Runs a whole litmus test on a design, and judges it. Start with {@code DesignColumn}. */
package dev.pagetwin.checker.litmus.check;
