/** Tag management designs: the reference, its variants and user-supplied classes. */
package dev.pagetwin.checker.model.design;
