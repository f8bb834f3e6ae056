/**
 * The rules that several chapters share: preconditions, folios, setting a PTE, and freeing pages and slots. No
 * operation is here.
 */
package dev.pagetwin.spec.op.shared;
