/** The litmus language: tests, their cases and claims, and the table of their outcomes on models and kernels. */
package dev.pagetwin.checker.litmus;
