package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.script.steps.StepFile;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * No error of a design is swallowed. Each design here is {@code MteSwapTags} and one line, which is line 2 of its file.
 */
@Tag("slow")
class DesignErrorsTest {
    private static final Path STEPS = Path.of(System.getProperty("pagetwin.root"), "checker/example/swapoff.steps");
    private static final String HEADER =
            "import java.util.*; import java.util.concurrent.*; import java.util.function.*;"
                    + " import java.util.concurrent.locks.*; import dev.pagetwin.impl.arch.*;"
                    + " public class Own extends dev.pagetwin.impl.arch.mte.MteSwapTags ";

    /** A shared file manager opens the class path only once. */
    private static final StandardJavaFileManager FILES =
            ToolProvider.getSystemJavaCompiler().getStandardFileManager(null, null, null);

    @TempDir
    private Path temp;

    private void compile(String members) throws IOException {
        compile("", members);
    }

    private void compile(String interfaces, String members) throws IOException {
        Path source = Files.writeString(temp.resolve("Own.java"), HEADER + interfaces + " {\n" + members + "\n}");
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .getTask(null, FILES, null, List.of("-proc:none"), null, FILES.getJavaFileObjects(source))
                        .call())
                .isTrue();
    }

    /** A hook that tries to hide whatever the statements throw. */
    private static String hidingHook(String statements) {
        return hook("try { " + statements + " } catch (Throwable hidden) {}");
    }

    private static String hook(String statements) {
        return "public void swapRestore(int slot, int pfn) { " + statements + " super.swapRestore(slot, pfn); }";
    }

    private CliRun command(Object... arguments) {
        return CliRun.of(
                Stream.concat(Stream.of(arguments), Stream.of("--design=Own", "--classpath", temp, "--out", temp))
                        .toArray());
    }

    private CliRun explore() {
        return command("explore", "--features=swap,zap");
    }

    private static void assertEnds(CliRun run, int code, String... texts) {
        assertThat(run.code()).as(run.toString()).isEqualTo(code);
        assertThat(run.words() + run.err()).contains(texts);
    }

    @Test
    void checkFailsAnAssertionAndRefusesUnseededRandomNumbers() throws IOException {
        compile(hook("assert false;"));
        assertEnds(command("check"), ExitCode.FAIL, "Own.java:2", "HooksReturn");
        compile("Random random = new Random(); " + hook("if (random.nextInt(20) == 0) return;"));
        assertEnds(command("check"), ExitCode.INCONCLUSIVE, "Own.java:2", "not deterministic");
    }

    private Divergence divergence() throws Exception {
        Design design = UserDesign.load("Own", List.of(temp));
        StepFile file = StepFile.parse("steps", Files.readAllBytes(STEPS));
        LiveRun run = new LiveRun(new Twin(file.bounds(design), design, Compare.REFINEMENT, RunObserver.NONE));
        file.runIn(run);
        return run.recorded().divergence();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "assert false;",
                "System.exit(0);",
                "IntConsumer halt = Runtime.getRuntime()::halt; halt.accept(0);",
                "System.class.getMethod(\"exit\", int.class).invoke(null, 0);",
                "new FutureTask<>(() -> System.exit(0), 0).run();",
                "while (true) { try { Thread.sleep(10); } catch (Throwable again) {} }",
                "TimeUnit.DAYS.sleep(1);",
                "synchronized (this) { wait(); }",
                "Runnable park = LockSupport::park; park.run();",
                "Thread.currentThread().join();",
                "new CountDownLatch(1) { void pass() throws Exception { super.await(); } }.pass();",
                "new LinkedBlockingQueue<>().take();",
                "new CompletableFuture<>().join();",
                "var lock = new ReentrantReadWriteLock(); lock.readLock().lock(); lock.writeLock().lock();",
                "long[] huge = new long[1 << 30];",
                "new ArrayList<>(Integer.MAX_VALUE);",
                "swapRestore(slot, pfn);",
                "env().allocTagBuffer();"
            })
    void aHookCannotHideThatItDoesNotReturn(String statements) throws Exception {
        compile(hidingHook(statements));
        assertThat(divergence().summary()).contains("Own.java:2", "HooksReturn");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "public void swapRestore(int slot, int pfn) { sneak(); } @SuppressWarnings(\"unchecked\") <E extends Throwable> void sneak() throws E { throw (E) new Throwable(); }",
                "public boolean expectedTags(int mm, int va, int slot, byte[] out) { throw new Error(); }",
                "@Always boolean exits() { System.exit(0); return true; }"
            })
    void everyCommandFailsWithTheLine(String members) throws IOException {
        compile(members);
        String broken = members.startsWith("@Always") ? "breaks Exits" : "HooksReturn";
        assertEnds(explore(), ExitCode.FAIL, "Own.java:2", broken);
        assertEnds(command("replay", STEPS), ExitCode.FAIL, "Own.java:2", broken);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "public Own() { System.exit(0); }",
                "static { LockSupport.park(); }",
                "public boolean scrubs() { throw new Error(); }"
            })
    void aDesignThatCannotStartIsBadInput(String members) throws IOException {
        compile(members);
        assertEnds(explore(), ExitCode.BAD_INPUT, "Own.java:2");
    }

    @ParameterizedTest
    @CsvSource({"'', 1", "assert false;, 2"})
    void pageTableHooksFailWithTheLineEvenAtBoot(String attach, int exitCode) throws IOException {
        compile(
                "implements PageTableHooks",
                "public void attach(PageTableEnv env) {" + attach + "}"
                        + "public long get(int mm, int va) { throw new Error(); }"
                        + "public long getAndClear(int mm, int va) { return 0; }"
                        + "public void set(int mm, int va, long pte) {}");
        assertEnds(command("explore", "--features=contpte,zap"), exitCode, "Own.java:2");
    }

    @Test
    void waitsThatEndAndSeededNumbersPass() throws IOException {
        compile("static final Lock SHARED = new ReentrantLock();" + hook("""
                SHARED.lock();
                try {
                    BlockingQueue<Integer> queue = new ArrayBlockingQueue<>(1);
                    queue.put(new Random(1).nextInt());
                    Callable<Integer> take = queue::take;
                    CompletableFuture.completedFuture(take.call()).get();
                    assert queue.poll(1, TimeUnit.MINUTES) == null;
                    new Semaphore(2).acquire(2);
                    Thread.sleep(60_000);
                    Thread.yield();
                } catch (Exception e) {
                    throw new Error(e);
                } finally {
                    SHARED.unlock();
                }
                """));
        assertEnds(explore(), ExitCode.PASS, "PASS");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "if (Math.random() < 0.05) return;",
                "Supplier<Random> unseeded = Random::new; unseeded.get();",
                "System.nanoTime();",
                "java.time.Instant.now();",
                "new Thread().start();"
            })
    void luckIsRefusedWithItsLine(String statements) throws IOException {
        compile(hidingHook(statements));
        assertEnds(explore(), ExitCode.INCONCLUSIVE, "Own.java:2: the design is not deterministic");
    }

    /** The system property stands for a source of luck that pagetwin does not know. */
    @Test
    void aStepThatFailsOnlyOnceIsNoPass() throws IOException {
        compile(hook("hashCode(); if (System.clearProperty(\"own.unlucky\") != null) throw new Error();"));
        System.setProperty("own.unlucky", "");
        assertEnds(explore(), ExitCode.INCONCLUSIVE, "does not repeat", "Own.java:2");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "set.mutable.UnifiedSet | = new TABLE() | add(buffers.get(slot)) | 5,527",
                "map.mutable.primitive.ObjectIntHashMap | = null | put(buffers.get(slot), slot) | 6,996"
            })
    void exploreCopiesEclipseCollectionsOfBuffers(String type, String initial, String insert, String states)
            throws IOException {
        compile(("Map<Integer, byte[]> buffers = new HashMap<>(); TABLE table " + initial + ";"
                        + " public boolean prepareToSwap(int pfn, int slot) { if (!super.prepareToSwap(pfn, slot)) return false;"
                        + " if (!env().tagged(pfn)) return true; if (table == null) table = new TABLE();"
                        + " table.remove(buffers.put(slot, new byte[1])); table." + insert + "; return true; }"
                        + " public void swapInvalidatePage(int slot) { super.swapInvalidatePage(slot);"
                        + " if (table != null) table.remove(buffers.remove(slot)); }")
                .replace("TABLE", "org.eclipse.collections.impl." + type + "<byte[]>"));

        assertEnds(explore(), ExitCode.PASS, "all of " + states + " states");
    }

    @Test
    void onlyTheReportedStepsPrint() throws IOException {
        compile(
                "public void swapRestore(int slot, int pfn) { System.out.printf(\"restore %d%n\", slot); System.err.println(\"lost\"); assert false; }");
        PrintStream originalOut = System.out;
        PrintStream originalErr = System.err;
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        try {
            System.setOut(new PrintStream(out));
            System.setErr(new PrintStream(err));
            command("replay", STEPS);
            CliRun.of(
                    "replay",
                    "--design=Own",
                    "--classpath",
                    temp,
                    CexFiles.listFilesBelow(temp).get(0));
            System.out.print("not the design");
        } finally {
            System.setOut(originalOut);
            System.setErr(originalErr);
        }
        assertThat(out).hasToString("not the design");
        assertThat(err).hasToString("restore 0\nlost\n".repeat(2));
    }

    @Test
    void theClassPathIsThatOfJava() throws IOException {
        compile(hook("Helper.fail();") + "static class Helper { static void fail() { assert false; } }");

        CompiledDesigns.moveToJar(temp, "Own$Helper.class", temp.resolve("helper.jar"));
        String classPath = String.join(File.pathSeparator, "missing", temp.toString(), temp + "/*");
        assertEnds(
                CliRun.of("replay", STEPS, "--design=Own", "--classpath", classPath, "--out", temp),
                ExitCode.FAIL,
                "in fail: AssertionError");
    }
}
