/**
 * The litmus language: parses tests, checks their claims, and prints the table of their outcomes.
 *
 * <p>The cases that differ only in the calls chosen for {@code any} are a family. The executor is the program that
 * makes the calls on a real kernel.
 *
 * <p>Start with {@link dev.pagetwin.checker.litmus.Litmus}.
 */
package dev.pagetwin.checker.litmus;
