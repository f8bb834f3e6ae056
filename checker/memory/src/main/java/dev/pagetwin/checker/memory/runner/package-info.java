/**
 * {@code pagetwin memory}: the property of {@code Memory} on whatever runs a C program.
 *
 * <ol>
 *   <li>{@code Toolchain} compiles the driver, and {@code Runner} is the user's command that runs it.
 *   <li>{@code Driver} sends it a chain and reads the answers, in the words of {@code DriverProtocol}.
 *   <li>{@code RunnerCheck} lets the search run on that. It writes each kind of failure as a {@code CFile}.
 * </ol>
 */
package dev.pagetwin.checker.memory.runner;
