package dev.pagetwin.checker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.common.subtyping.SubtypingChecker;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The Checker Framework proves that main code uses nothing that may be absent, and that in the implementation no number
 * stands for one of another kind. One javac reads everything, beside the other tests; errors are asked for as warnings,
 * since what one checker rejects is not shown to the next.
 */
public class ProofTest {
    /** Wrong on purpose, where a line says so: a proof that cannot fail shows nothing. */
    private static final String WRONG = """
            package dev.pagetwin.impl.wrong;

            import dev.pagetwin.spec.id.*;
            import org.eclipse.collections.api.map.primitive.MutableLongObjectMap;
            import org.eclipse.collections.impl.map.mutable.primitive.IntObjectHashMap;
            import org.eclipse.collections.impl.map.mutable.primitive.LongObjectHashMap;

            class Keys {
                String unset;                           // error: initialization.field.uninitialized

                int length(java.util.Map<String, String> notes, String key) {
                    notes.get("a").length();            // error: dereference.of.nullable
                    notes.put(key, "");
                    notes.clear();
                    return notes.get(key).length();     // error: dereference.of.nullable
                }

                int length(LongObjectHashMap<String> notes) {
                    return notes.get(1).length();       // error: dereference.of.nullable
                }

                int length(MutableLongObjectMap<String> notes) {
                    return notes.remove(1).length();    // error: dereference.of.nullable
                }

                int length(IntObjectHashMap<String> notes) {
                    String note = notes.get(1);
                    notes.removeKey(1).length();        // error: dereference.of.nullable
                    return note == null ? 0 : note.length();
                }
            }

            class Numbers {
                @PfnNo int[] frames = new @PfnNo int[4];

                void store(@PfnNo int pfn, @SlotNo int slot, @VpnNo int vpn) {
                    frames[vpn] = pfn;
                    frames[vpn] = slot;         // error: assignment
                    @PfnNo int first = vpn;     // error: assignment
                    @VpnNo int third = slot;    // error: assignment
                    frames[slot] = frames[vpn];
                }

                @SlotNo long give(@SlotNo long slot, @PfnNo long pfn) {
                    take(slot);
                    take(pfn);                  // error: argument
                    take(7);                    // error: argument
                    return pfn;                 // error: return
                }

                void take(@SlotNo long slot) {}

                record Entry(@SlotNo int slot) {}

                @SlotNo int slot(Entry entry, @PfnNo int pfn) {
                    new Entry(pfn);             // error: argument
                    return entry.slot();
                }

                boolean plainUse(@PfnNo long pfn, long word) {
                    return pfn << 12 == word && pfn < 9 && (word >>> pfn & 1) != 0;
                }
            }
            """;

    /** The kinds of number that are kept apart. */
    private static final List<String> NUMBERS = Stream.of("IdUnknown", "PfnNo", "SlotNo", "VpnNo", "IdBottom")
            .map("dev.pagetwin.spec.id."::concat)
            .toList();

    private static final List<String> INSIDE_JAVAC =
            List.of("api", "code", "comp", "file", "main", "model", "parser", "processing", "tree", "util");

    /** A warning's file, line and key. */
    private static final Pattern REJECTED = Pattern.compile("([^/\\\\]+[.]java:\\d+): warning: \\[([^]]+)]");

    @Test
    void onlyTheSeededErrorsAreRejected(@TempDir Path dir) throws IOException, InterruptedException {
        var sources = new ArrayList<Path>();
        sources.add(Files.writeString(dir.resolve("Wrong.java"), WRONG));
        for (String directory : directories()) {
            try (Stream<Path> files = Files.walk(Path.of(System.getProperty("pagetwin.root"), directory))) {
                files.filter(file -> file.toString().endsWith(".java")).sorted().forEach(sources::add);
            }
        }
        String output = javac(dir, sources);
        var rejected = REJECTED.matcher(output)
                .results()
                .map(found -> found.group(1) + " " + found.group(2))
                .toList();
        assertThat(rejected).as(output).containsExactlyInAnyOrderElementsOf(wrongLines());
    }

    /** Where the code is that is read, seen from the root of the project. */
    protected List<String> directories() {
        return Stream.of(
                        "spec",
                        "impl",
                        "checker/core",
                        "checker/models",
                        "checker/wasm",
                        "checker/kernel",
                        "checker/report",
                        "checker/run",
                        "checker/linux",
                        "checker/dev",
                        "checker/cli")
                .map(module -> module + "/src/main/java")
                .toList();
    }

    private static List<String> wrongLines() {
        var lines = WRONG.lines().toList();
        return IntStream.range(0, lines.size())
                .filter(i -> lines.get(i).contains("// error: "))
                .mapToObj(i -> "Wrong.java:" + (i + 1) + " " + lines.get(i).split("// error: ")[1])
                .toList();
    }

    private static String quoted(Path file) {
        return '"' + file.toString().replace("\\", "\\\\") + '"';
    }

    private static String javac(Path dir, List<Path> sources) throws IOException, InterruptedException {
        String classPath = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "javac").toString());
        INSIDE_JAVAC.forEach(p -> command.add("-J--add-opens=jdk.compiler/com.sun.tools.javac." + p + "=ALL-UNNAMED"));
        Stream.of(
                        "-J-Duser.language=en",
                        "-J-XX:+UseSerialGC",
                        "-J-XX:+UseTransparentHugePages",
                        // The checker finds a tree by throwing, from deep stacks.
                        "-J-XX:MaxJavaStackTraceDepth=20",
                        "-J-Xms1g",
                        "-J-Xmx2g",
                        "-J-Xmn600m",
                        "-J-XX:MaxInlineSize=20",
                        "-J-XX:FreqInlineSize=60",
                        "-J-XX:InlineSmallCode=500",
                        "-J-XX:MaxInlineLevel=6",
                        "-proc:only",
                        "-cp",
                        classPath,
                        "-processorpath",
                        classPath,
                        // The default of JDK 17 depends on the locale.
                        "-encoding",
                        "UTF-8",
                        "-processor",
                        StrictNullnessChecker.class.getName() + "," + SubtypingChecker.class.getName(),
                        "-AassumeKeyFor",
                        "-Awarns",
                        "-Xmaxwarns",
                        "1000",
                        // How long a method takes says more of the machine than of the method.
                        "-AslowTypecheckingSeconds=3600",
                        // What it knows of a file is asked for again when others are read.
                        "-AatfCacheSize=5000",
                        "-Astubs=" + System.getProperty("pagetwin.root") + "/impl/src/main/checker",
                        "-ASubtypingChecker_onlyDefs=^dev[.]pagetwin[.]impl[.]",
                        "-ASubtypingChecker_quals=" + String.join(",", NUMBERS))
                .forEach(command::add);
        Path list = Files.write(
                dir.resolve("sources"), sources.stream().map(ProofTest::quoted).toList());
        command.add("@" + list);
        File log = dir.resolve("javac.log").toFile();
        int status = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log)
                .start()
                .waitFor();
        String output = Files.readString(log.toPath(), StandardCharsets.UTF_8);
        assertThat(status).as(output).isZero();
        return output;
    }
}
