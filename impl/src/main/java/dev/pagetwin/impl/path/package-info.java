/**
 * The kernel's code paths, one class each. Most subpackages are chapters of the specification: an operation in
 * {@code spec/op/swap/Unuse.java} is implemented in {@code impl/path/swap/Unuse.java}.
 * {@link dev.pagetwin.impl.path.KernelPaths} creates the paths of all chapters and connects them.
 */
package dev.pagetwin.impl.path;
