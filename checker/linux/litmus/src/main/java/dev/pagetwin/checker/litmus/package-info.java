/**
 * The litmus language: parses tests, checks their claims, and prints the table of their outcomes.
 *
 * <p>The words that this package uses:
 *
 * <ul>
 *   <li>A <em>litmus test</em> is a short program of system calls and memory accesses, with variables.
 *   <li>A <em>case</em> is that program for one value of each variable, and one choice of calls for each {@code any}
 *       line. The cases that differ only in that choice are a <em>family</em>.
 *   <li>A <em>run</em> is one execution of a case, on a kernel or on the model. Races and injected failures give a case
 *       several runs.
 *   <li>A <em>fact</em> is one thing that a call shows, such as its result. All facts of a run are its
 *       <em>outcome</em>.
 *   <li>A <em>claim</em> is an assertion about the outcomes: {@code require}, {@code forbid}, {@code exists} or
 *       {@code assume}.
 *   <li>The <em>executor</em> is the program that makes the calls on a real kernel.
 * </ul>
 *
 * <p>Start with {@link dev.pagetwin.checker.litmus.Litmus}.
 */
package dev.pagetwin.checker.litmus;
