/**
 * {@code pagetwin memory}: the property of {@code Memory} on whatever runs a C program.
 *
 * <ol>
 *   <li>{@code DriverCompiler} builds the driver, and {@code RunnerProcess} is the user's command that runs it.
 *   <li>{@code Driver} sends it a chain and reads the answers, in the words of {@code DriverProtocol}.
 *   <li>{@code RunnerCheck} lets the search run on that, and writes a {@code FailureProgram} for each kind.
 * </ol>
 */
package dev.pagetwin.checker.memory.runner;
