package dev.pagetwin.checker.model.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.script.steps.StepFile;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/** Compiles designs for tests that depend on their line numbers, and runs steps on them. */
public final class CompiledDesigns {
    /** Swaps one tagged page out. */
    public static final String SWAP_OUT =
            "profile device=sync slotcache=off; mmap mte=yes; fault; stg tag=7; reclaim.add-to-swap; reclaim.unmap; reclaim.writeback; reclaim.drop";

    private static final Path EXAMPLES =
            Path.of(System.getProperty("pagetwin.root"), "checker/example/src/main/java/example");

    private CompiledDesigns() {}

    /** The source of one of the manual's examples. */
    public static String example(String name) throws IOException {
        return Files.readString(EXAMPLES.resolve(name + ".java"));
    }

    /** Compiles sources, by the name of their public class, for the running JDK. */
    public static void compile(Path directory, Map<String, String> sources, String... options) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.addAll(
                List.of("-proc:none", "-d", directory.toString(), "-cp", System.getProperty("java.class.path")));
        for (Map.Entry<String, String> source : sources.entrySet()) {
            arguments.add(Files.writeString(directory.resolve(source.getKey() + ".java"), source.getValue())
                    .toString());
        }
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
    }

    /** Moves a class file, or those below a package's directory, into a new jar. */
    public static Path moveToJar(Path classes, String part, Path jar) throws IOException {
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar));
                Stream<Path> files = Files.walk(classes.resolve(part))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                out.putNextEntry(
                        new JarEntry(classes.relativize(file).toString().replace(File.separatorChar, '/')));
                Files.copy(file, out);
                Files.delete(file);
            }
        }
        return jar;
    }

    /** Runs steps that semicolons separate. Returns their failure, not shrunk, or null. */
    public static Counterexample run(Design design, Compare compare, String steps) throws CexException {
        LiveRun taken = take(design, compare, steps);
        Bounds bounds = taken.machine().bounds();
        Run run = taken.recorded();
        Minimal unshrunk = new Minimal(run.ops().size(), null, Minimal.Claim.UNFINISHED);
        return run.divergence() == null
                ? null
                : Counterexample.ofFailingRun("test", "test", "test", bounds, compare, run, unshrunk, "a test");
    }

    /** Takes steps that semicolons or line breaks separate, without the cleanup. */
    public static LiveRun take(Design design, Compare compare, String steps) throws CexException {
        StepFile file = StepFile.parse("test.steps", steps.replace("; ", "\n").getBytes(StandardCharsets.UTF_8));
        LiveRun run = new LiveRun(new Twin(file.bounds(design), design, compare, RunObserver.NONE));
        file.runIn(run);
        return run;
    }

    /**
     * Calls a test's static {@code search(String)} in a new class loader, where the classes of a directory come first.
     */
    public static String searchAmong(Path classes, Class<?> test, String argument) throws Exception {
        List<URL> classPath = new ArrayList<>(List.of(classes.toUri().toURL()));
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        try (URLClassLoader loader =
                new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            return (String) loader.loadClass(test.getName())
                    .getMethod("search", String.class)
                    .invoke(null, argument);
        }
    }
}
