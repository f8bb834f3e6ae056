/**
 * The property of any {@link dev.pagetwin.spec.memory.Memory}, without a test framework around it.
 *
 * <ol>
 *   <li>{@code Chains} is the generator. Most chains are {@code SmallChains}, and the others are {@code Journeys}. All
 *       write their calls into a {@code ChainDraft}, and need no answer for that.
 *   <li>{@code MemoryJudge} makes the calls, and throws a {@code MemoryMismatch} at an answer that neither the
 *       specification nor Linux allows. {@code MemoryTally} says what the chains have tested.
 *   <li>{@code CallShrinker} shortens the calls of a mismatch, and {@code JavaStatements} prints them.
 *   <li>For a kernel, {@code KindSearch} goes on after a failure. It sorts each by its {@code Diagnosis}.
 * </ol>
 */
package dev.pagetwin.checker.memory;
