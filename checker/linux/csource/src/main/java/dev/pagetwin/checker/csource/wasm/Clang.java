package dev.pagetwin.checker.csource.wasm;

import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Compiles C to WebAssembly with the host's clang and wasm-ld. The linker is run directly, because clang would also run
 * any {@code wasm-opt} on the PATH, which strips function names.
 */
public record Clang(Path clang, Path linker) {
    private static final List<String> VERSION_SUFFIXES = List.of("-19", "-20", "-21", "-22", "");

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** @throws SourceException if the PATH has no clang of version 19 or later with a wasm-ld */
    public static Clang find() throws SourceException {
        for (String version : VERSION_SUFFIXES) {
            Path clang = Subprocess.findOnPath("clang" + version);
            Path linker = Subprocess.findOnPath("wasm-ld" + version);
            // Every suffix names a supported version, but a clang without one may be too old.
            boolean hasSuffix = !version.isEmpty();
            if (clang != null && linker != null && (hasSuffix || isSupported(clang))) {
                return new Clang(clang, linker);
            }
        }
        throw new SourceException("clang 19 or newer with wasm-ld is not installed: apt-get install clang-19 lld-19");
    }

    static boolean isSupported(Path clang) {
        Subprocess.Result result = new Subprocess(List.of(clang.toString(), "-dumpversion"))
                .run(Path.of(System.getProperty("java.io.tmpdir")), TIMEOUT);
        String version19To99 = "(19|[2-9]\\d)\\..*"; // such as 19.1.7
        return result.succeeded() && result.out().strip().matches(version19To99);
    }

    /**
     * {@code source} is as diagnostics should show it. Intermediate files go beside {@code object}.
     *
     * @throws SourceException if the file does not compile, with clang's diagnostics
     */
    public void compile(Path source, List<String> options, @Nullable LineProbes probes, Path object)
            throws SourceException {
        compileGenerated(source, /* original= */ source, options, probes, object);
    }

    /**
     * {@code source} is an instrumented copy of {@code original}, or its LLVM IR. {@code probes} go into the assembly.
     *
     * @throws SourceException if the file does not compile, with clang's diagnostics
     */
    public void compileGenerated(
            Path source, Path original, List<String> options, @Nullable LineProbes probes, Path object)
            throws SourceException {
        List<String> arguments = new ArrayList<>(options);
        if (probes == null) {
            arguments.addAll(List.of("-g", "-c", source.toString(), "-o", object.toString()));
            run(clang, arguments, directoryOf(object));
            return;
        }
        Path assembly = object.resolveSibling(object.getFileName() + ".s");
        arguments.addAll(List.of("-g", "-S", source.toString(), "-o", assembly.toString()));
        run(clang, arguments, directoryOf(object));
        try {
            int lineCount = countLines(original);
            Files.writeString(assembly, probes.insertProbes(Files.readString(assembly), original, lineCount));
        } catch (IOException e) {
            throw new SourceException(assembly + ": " + e.getMessage());
        }
        // The assembler needs only the options that describe the target.
        List<String> targetOptions = options.stream()
                .filter(option -> option.matches("--target=.*|-m.*"))
                .toList();
        List<String> assemble = new ArrayList<>(targetOptions);
        assemble.addAll(List.of("-c", assembly.toString(), "-o", object.toString()));
        run(clang, assemble, directoryOf(object));
    }

    private static int countLines(Path file) throws IOException {
        // An old comment may not be valid UTF-8. In ISO 8859-1, every byte is valid.
        return (int) Files.readString(file, StandardCharsets.ISO_8859_1).lines().count();
    }

    /**
     * The IR keeps inline assembly, even of another architecture, so that the caller can replace it.
     *
     * @throws SourceException if the file does not compile, with clang's diagnostics
     */
    public void compileToIr(Path source, List<String> options, Path output) throws SourceException {
        List<String> arguments = new ArrayList<>(options);
        arguments.addAll(List.of("-g", "-S", "-emit-llvm", source.toString(), "-o", output.toString()));
        run(clang, arguments, directoryOf(output));
    }

    /**
     * The preprocessed text of a file, with its {@code #define} lines.
     *
     * @throws SourceException if preprocessing fails
     */
    public String preprocess(Path source, List<String> options, Path scratch) throws SourceException, IOException {
        List<String> arguments = new ArrayList<>(options);
        Path output = scratch.resolve("preprocessed");
        arguments.addAll(List.of("-E", "-dD", source.toAbsolutePath().toString(), "-o", output.toString()));
        run(clang, arguments, directoryOf(output));
        return Files.readString(output);
    }

    /**
     * The lines of clang's diagnostics for a file: all errors, and a warning for each call of an undeclared function.
     */
    public List<String> diagnostics(Path source, List<String> options, Path scratch) {
        List<String> command = new ArrayList<>(List.of(clang.toString()));
        command.addAll(options);
        command.addAll(List.of(
                "-fsyntax-only",
                "-ferror-limit=0",
                "-fno-spell-checking",
                "-Wimplicit-function-declaration",
                "-Wno-error=implicit-function-declaration",
                source.toString()));
        return new Subprocess(command).run(scratch, TIMEOUT).err().lines().toList();
    }

    /**
     * The included headers that cannot be found, as spelled in the source.
     *
     * @throws SourceException if preprocessing fails for another reason than a missing header
     */
    public List<String> missingHeaders(Path source, List<String> options, Path scratch) throws SourceException {
        List<String> arguments = new ArrayList<>(options);
        Path list = scratch.resolve("headers");
        // -M lists the included headers, -MG allows missing ones, and -MF names the output file.
        arguments.addAll(List.of(
                "-M", "-MG", "-MF", list.toString(), source.toAbsolutePath().toString()));
        run(clang, arguments, directoryOf(list));
        try {
            // The output is a make rule, in which only the headers that were found have absolute paths.
            return Stream.of(Files.readString(list).split("[\\s\\\\]+"))
                    .filter(name -> name.endsWith(".h") && !name.startsWith("/"))
                    .toList();
        } catch (IOException e) {
            throw new SourceException(list + ": " + e.getMessage());
        }
    }

    /**
     * Undefined functions become imports; undefined variables are errors.
     *
     * @throws SourceException if the linker reports an error or a warning
     */
    public void link(List<Path> objects, List<String> options, Path module) throws SourceException {
        List<String> arguments = new ArrayList<>(List.of(
                "--no-entry", // there is no main()
                "--stack-first", // so that a stack overflow traps, and does not overwrite the globals
                "--import-undefined",
                "--fatal-warnings",
                "--error-limit=0", // report all errors
                "--export=__stack_pointer")); // WasmInstance restores it after each call
        arguments.addAll(options);
        objects.forEach(object -> arguments.add(object.toString()));
        arguments.addAll(List.of("-o", module.toString()));
        run(linker, arguments, directoryOf(module));
    }

    private static Path directoryOf(Path file) {
        return Path.of(String.valueOf(file.toAbsolutePath().getParent()));
    }

    private static void run(Path program, List<String> options, Path workingDirectory) throws SourceException {
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(options);
        Subprocess.Result result = new Subprocess(command).run(workingDirectory, TIMEOUT);
        if (!result.succeeded()) {
            List<String> lines = result.err().lines().toList();
            throw new SourceException(lines.isEmpty() ? List.of(program + ": " + result.errorLine()) : lines);
        }
    }
}
