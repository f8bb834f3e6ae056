/** Compiles and loads a user's Java class, and runs it as a design. Start reading at {@code UserDesign}. */
package dev.pagetwin.checker.design;
