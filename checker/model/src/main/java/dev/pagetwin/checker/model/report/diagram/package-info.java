/** State diagrams: the explored graph of the specification, projected onto one PTE, page, swap slot or block. */
package dev.pagetwin.checker.model.report.diagram;
