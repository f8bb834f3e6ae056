/**
 * Correct designs, written as a user would write them. The suite verifies the implementation's hook calls and adapters
 * with them.
 */
package dev.pagetwin.checker.model.design.hooks;
