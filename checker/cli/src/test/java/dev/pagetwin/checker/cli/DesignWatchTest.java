package dev.pagetwin.checker.cli;

import static dev.pagetwin.checker.cli.DesignSourceTest.CORRECT;
import static dev.pagetwin.checker.cli.DesignSourceTest.LEAKING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.design.DesignSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TimeZone;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code check --watch}. */
@Tag("slow")
class DesignWatchTest {
    private static final String OVERWRITES = CORRECT.replace(" && env().tryTagLock(pfn)", "");

    /** One preset keeps a passing round short. */
    private static final List<String> SHORT_SEARCH = List.of("--preset", "swap+zap", "--steps", "3000");

    @TempDir
    Path tree;

    @TempDir
    Path out;

    private Watching watching;

    @AfterEach
    void endTheWatch() throws Exception {
        if (watching != null) {
            watching.interrupt();
        }
    }

    private Path save(String source) throws IOException {
        return Files.writeString(tree.resolve("BySlot.java"), source);
    }

    private String[] line(List<String> search, Object... options) {
        return Stream.of(Stream.of("check", "--out", out, "--threads", 1), search.stream(), Stream.of(options))
                .flatMap(words -> words)
                .map(Object::toString)
                .toArray(String[]::new);
    }

    private String verdictAfter(String source) throws Exception {
        save(source);
        return watching.next();
    }

    @Test
    void eachSaveGetsItsVerdictAndTheLastFailureComesFirst() throws Exception {
        String[] line = line(SHORT_SEARCH, "--design", save(LEAKING));
        watching = new Watching(line);
        assertThat(watching.next()).contains("BySlot.java:22", "breaks NoLeakedTagStorage");

        assertThat(verdictAfter("\n" + LEAKING))
                .contains("BySlot.java:23", "still fails the steps of the last failure");
        assertThat(verdictAfter(OVERWRITES)).contains("FAIL: BySlot in ");
        assertThat(verdictAfter(CORRECT))
                .contains("PASS")
                .isEqualTo(CliRun.of((Object[]) line).out().strip());
        assertThat(watching.interrupt()).isEqualTo(ExitCode.PASS);
    }

    @Test
    void itSurvivesWhatAnEditLeavesBehind() throws Exception {
        Path design = save(CORRECT.substring(0, CORRECT.length() / 2));
        watching = new Watching(line(SHORT_SEARCH, "--design", design));
        assertThat(watching.next()).contains("error: reached end of file while parsing");

        assertThat(verdictAfter("")).contains("declares no class BySlot");
        Files.delete(design);
        assertThat(watching.next()).contains("no such readable file");
        assertThat(verdictAfter(CORRECT.replace("saved.remove(slot);", "while (slot >= 0) saved.size();")))
                .contains("does not return from");
        assertThat(verdictAfter(CORRECT)).contains("PASS");
        assertThat(verdictAfter("class")).contains("error");
        assertThat(watching.interrupt()).isEqualTo(ExitCode.BAD_INPUT);
    }

    @Test
    void aHelperCountsAlsoBeforeItExists() throws Exception {
        Path design = Files.createDirectory(tree.resolve("example")).resolve("BySlot.java");
        Files.writeString(design, CORRECT.replace("saved.remove(slot);", "saved.remove(util.Keys.of(slot));"));
        watching = new Watching(line(SHORT_SEARCH, "--design", design));
        assertThat(watching.next()).contains("package util does not exist");

        Path helper = Files.createDirectory(tree.resolve("util")).resolve("Keys.java");
        String keys = "package util; public class Keys { public static int of(int slot) { return %s; } }";
        Files.writeString(helper, keys.formatted("slot"));
        assertThat(watching.next()).contains("PASS");
        Files.writeString(helper, keys.formatted("-1"));
        assertThat(watching.next()).contains("FAIL");
    }

    @Test
    void aLinkThatIsTurnedToAnotherTreeIsASave() throws Exception {
        Files.writeString(Files.createDirectory(tree.resolve("good")).resolve("BySlot.java"), CORRECT);
        Files.writeString(Files.createDirectory(tree.resolve("bad")).resolve("BySlot.java"), LEAKING);
        Path link = Files.createSymbolicLink(tree.resolve("current"), Path.of("good"));
        watching = new Watching(line(SHORT_SEARCH, "--design", link.resolve("BySlot.java")));
        assertThat(watching.next()).contains("PASS");

        Files.move(
                Files.createSymbolicLink(tree.resolve("next"), Path.of("bad")), link, StandardCopyOption.ATOMIC_MOVE);
        assertThat(watching.next()).contains("FAIL");
    }

    @Test
    void aSaveCancelsTheSearchAndACancelledRoundHasNoExitCode() throws Exception {
        List<String> endless = List.of("--for", "10h");
        Path started = tree.resolve("started");
        watching = new Watching(line(endless, "--design", save(announcing(started))));
        await(started);

        assertThat(verdictAfter(LEAKING)).contains("FAIL").doesNotContain("INCONCLUSIVE");

        Files.delete(started);
        save(announcing(started));
        await(started);
        assertThat(watching.interrupt()).isEqualTo(ExitCode.FAIL);
    }

    @Test
    void withoutAFinishedRoundTheWatchIsInconclusive() throws Exception {
        Path started = tree.resolve("started");
        watching = new Watching(line(List.of("--for", "10h"), "--design", save(announcing(started))));
        await(started);

        assertThat(watching.interrupt()).isEqualTo(ExitCode.INCONCLUSIVE);
    }

    /** A correct design that creates a directory when it is loaded. */
    private static String announcing(Path started) {
        return CORRECT.replace(
                "extends Mte {", "extends Mte { static { new java.io.File(\"" + started + "\").mkdir(); }");
    }

    private static void await(Path file) throws InterruptedException {
        while (!Files.exists(file)) {
            Thread.sleep(10);
        }
    }

    @Test
    void aPropertyThatAnEarlierVersionHasSetIsGone() throws Exception {
        String sets = "extends Mte { static { System.setProperty(\"example.leak\", \"true\"); }";
        watching = new Watching(line(SHORT_SEARCH, "--design", save(CORRECT.replace("extends Mte {", sets))));
        watching.next();

        assertThat(verdictAfter(
                        CORRECT.replace("saved.remove", "if (!Boolean.getBoolean(\"example.leak\")) saved.remove")))
                .contains("PASS");
    }

    @Test
    void theLocaleTimeZoneAndStreamsOfAnEarlierVersionAreGone() throws Exception {
        String sets = """
                extends Mte { static {
                    java.util.Locale.setDefault(java.util.Locale.forLanguageTag("tr"));
                    java.util.TimeZone.setDefault(new java.util.SimpleTimeZone(0, "example"));
                    System.setOut(new java.io.PrintStream(java.io.OutputStream.nullOutputStream()));
                    System.setErr(System.out);
                }""";
        List<Object> before = jvmSettings();
        watching = new Watching(line(SHORT_SEARCH, "--design", save(CORRECT.replace("extends Mte {", sets))));

        assertThat(watching.next()).contains("PASS");
        assertThat(jvmSettings()).isEqualTo(before);
    }

    private static List<Object> jvmSettings() {
        return List.of(
                Locale.getDefault(),
                Locale.getDefault(Locale.Category.DISPLAY),
                Locale.getDefault(Locale.Category.FORMAT),
                TimeZone.getDefault(),
                System.out,
                System.err);
    }

    @Test
    void aRoundThatOutlivesItsCancellationLeavesNoVersionBehind() throws Exception {
        CompletableFuture<Boolean> blocked = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        Runnable block = () -> {
            blocked.complete(true);
            released.join();
        };
        System.getProperties().put("example.block", block);
        try {
            watching = new Watching(line(SHORT_SEARCH, "--design", save(LEAKING)));
            assertThat(watching.next()).contains("FAIL");
            String blocks = "((Runnable) System.getProperties().get(\"example.block\")).run(); saved.remove";
            Set<Thread> earlier = Thread.getAllStackTraces().keySet();
            save(CORRECT.replace("saved.remove", blocks));
            blocked.join();
            assertThat(verdictAfter(CORRECT)).contains("PASS");

            released.complete(true);
            for (Thread thread : Thread.getAllStackTraces().keySet()) {
                if (thread.getName().equals("round") && !earlier.contains(thread)) {
                    thread.join();
                }
            }
            assertThat(verdictAfter(LEAKING)).contains("FAIL");
        } finally {
            released.complete(true);
            System.getProperties().remove("example.block");
        }
    }

    @Test
    void aJarThatIsWrittenAgainIsReadAgain() throws Exception {
        Path jar = tree.resolve("tags.jar");
        writeJar(jar, CORRECT);
        watching = new Watching(line(SHORT_SEARCH, "--design", "example.BySlot", "--classpath", jar));
        assertThat(watching.next()).contains("PASS");

        FileTime modified = Files.getLastModifiedTime(jar);
        writeJar(jar, LEAKING);
        Files.setLastModifiedTime(jar, modified);
        assertThat(watching.next()).contains("FAIL");
    }

    private void writeJar(Path jar, String source) throws IOException {
        DesignSource compiled = DesignSource.compile(save(source), List.of(), _ -> {});
        Path whole = out.resolve("new.zip");
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(whole))) {
            zip.putNextEntry(new ZipEntry("example/BySlot.class"));
            Files.copy(compiled.classes().resolve("example/BySlot.class"), zip);
        }
        compiled.discard();
        Files.write(jar, Directories.readBytes(whole));
    }

    @Test
    void whatNoSaveCanMendEndsTheCommand() throws IOException {
        assertThat(CliRun.of("check", "--watch").err()).contains("--watch: has no files to watch");
        assertThat(CliRun.of("check", "--watch", "--design", "Missing.java").err())
                .contains("no such readable file");
        assertThat(CliRun.of("check", "--watch", "--design", save(CORRECT), "--bisect")
                        .err())
                .contains("--bisect: has no effect with --watch");
    }
}
