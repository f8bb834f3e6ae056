/**
 * Runs C inside the JVM as WebAssembly, with fixed-size memory and no files, clock or network. A crash becomes a {@link
 * dev.pagetwin.checker.csource.wasm.Trap} that names the source line.
 *
 * <p>{@code Clang} compiles and links, {@code LineProbes} instruments, {@code WasmModule} translates to Java bytecode,
 * and {@code WasmInstance} is one single-threaded instance.
 */
package dev.pagetwin.checker.csource.wasm;
