/** The built-in designs for tag management: the reference and its variants. */
package dev.pagetwin.checker.model.design;
