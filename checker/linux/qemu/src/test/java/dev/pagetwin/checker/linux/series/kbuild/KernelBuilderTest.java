package dev.pagetwin.checker.linux.series.kbuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.config.DebugOptions;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Builds a tiny tree with the host's compiler. Its Image is a program that prints the sum of its files' values. */
@Needs({"make", "gcc", "flex", "bison", "bc", "perl", "bwrap"})
@Tag("slow")
class KernelBuilderTest {
    private static final String MAKEFILE = """
            VERSION = 6
            PATCHLEVEL = 12
            .RECIPEPREFIX = >
            S ?= $(CURDIR)
            allnoconfig olddefconfig:
            >@grep -v -e UNKNOWN -e "$$(grep -q NEEDED=y $(KCONFIG_ALLCONFIG) && echo UNKNOWN || echo NEW=)" $(KCONFIG_ALLCONFIG) >$(O)/new
            >@mv $(O)/new $(O)/.config
            prepare:
            Image:
            >@echo >>$(O)/runs; mkdir -p $(O)/mm $(O)/arch/arm64/boot
            >@$(MAKE) -j1 -C $(O) -f $(S)/Makefile S=$(S) link
            link: $(patsubst $(S)/%.c,%.o,$(sort $(wildcard $(S)/mm/*.c)))
            >@if test -e $(S)/mm/hold -a ! -e held; then mkdir held; exec sleep $$(cat $(S)/mm/hold); fi
            >@rm -f vmlinux.a; ar crT vmlinux.a $^; gcc -o vmlinux $^; cp vmlinux arch/arm64/boot/Image
            mm/%.o: $(S)/mm/%.c
            >@echo '  CC      $@'
            >@$(CC) -Wp,-MMD,$@.d -I$(S)/include -Werror=implicit-function-declaration $(KCFLAGS) -DKBUILD_BASENAME=$* -c -o $@ $<
            >@(echo; sed '1s,^[^:]*,$@,' $@.d) >mm/.$*.o.cmd
            -include $(S)/mm/Makefile $(wildcard $(O)/mm/.*.cmd)
            """;
    private static final Series NONE = new Series("none", Overlay.NONE, List.of(), List.of());

    @TempDir
    Path directory;

    private Path tree;
    private Path config;
    private Stop stop = Stop.NEVER;
    private Sandbox sandbox = Sandbox.NONE;

    @BeforeEach
    void createTree() throws IOException {
        createTree("linux");
    }

    private void createTree(String name) throws IOException {
        tree = directory.resolve(name);
        write("Makefile", MAKEFILE);
        write("mm/Kconfig", "config NEEDED\n\tbool \"needed\"\n");
        for (String line : Resource.text(Make.class, "common-headers.h")
                .lines()
                .filter(text -> text.startsWith("#include"))
                .toList()) {
            write("include/" + line.replaceAll(".*<|>", ""), "");
        }
        write("include/linux/mm.h", header(1));
        write("include/linux/fs.h", "#define FROM_FS 1\n");
        write("mm/main.c", "int printf(const char *, ...); int sum; int main(void) { printf(\"%d\", sum); }\n");
        for (String file : List.of("a", "b", "c", "d", "e")) {
            write("mm/" + file + ".c", adds("VALUE"));
        }
    }

    private static String header(Object value) {
        return "#ifndef VALUE\n#define VALUE " + value + "\nextern int sum;\n#endif\n";
    }

    private static String adds(String value) {
        return "#include <linux/mm.h>\n__attribute__((constructor)) static void add(void) { sum += " + value + "; }\n";
    }

    private void write(String path, String text) throws IOException {
        StateFiles.write(tree.resolve(path), text);
    }

    private void config(String text) throws IOException {
        config = Files.writeString(directory.resolve("config"), text);
    }

    /** One patch that writes files, given as pairs of path and text. */
    private static Series patch(String... files) {
        Overlay after = new Overlay(new TreeMap<>());
        for (int i = 0; i < files.length; i += 2) {
            after.files().put(files[i], new Overlay.Entry(Overlay.Kind.FILE, files[i + 1]));
        }
        return new Series("patch", Overlay.NONE, List.of(new Series.Patch("patch", after)), List.of());
    }

    private final List<String> shown = new ArrayList<>();

    private KernelBuilder builder(String prefix) {
        return new KernelBuilder(
                tree,
                config,
                DebugOptions.NONE,
                directory,
                new Toolchain(prefix, sandbox),
                (activity, _, _) -> shown.add(activity),
                stop);
    }

    /** Builds a series as {@code check} does: the changed files first. */
    private Build build(Series series) {
        try (KernelBuilder builder = builder("")) {
            builder.compileChanged(series);
            return builder.build(series, series.patched());
        }
    }

    private void confine() {
        Path bwrap = Subprocess.findOnPath("bwrap");
        sandbox = Sandbox.of(bwrap.toString());
    }

    private Path workspace() {
        return Directories.subdirectories(directory.resolve("builds/workspaces"))
                .get(0);
    }

    private String sum(Build build) {
        return new Subprocess(build.image().toString())
                .run(directory, Duration.ofMinutes(1))
                .out();
    }

    private void assertRefused(Series series, String expected) {
        String message = assertThrows(BadInput.class, () -> build(series)).getMessage();
        assertTrue(message.contains(expected), message);
    }

    @Test
    void equalSourcesRunNoMakeEvenIfBuiltInPlace() throws IOException {
        Build first = build(NONE);
        String runs = Files.readString(workspace().resolve("objects/runs"));
        createTree("second");
        for (String product : List.of(
                ".config", "vmlinux", "include/generated/autoconf.h", "mm/a.o", "mm/table.c", "mm/.table.c.cmd")) {
            write(product, "stale");
        }
        assertEquals(first.directory(), build(NONE).directory());
        assertEquals(runs, Files.readString(workspace().resolve("objects/runs")));
        Build patched = build(patch("mm/a.c", adds("10")));
        assertEquals(1, patched.compiled());
        assertEquals("14", sum(patched));
        assertEquals("5", sum(first));
        assertEquals(adds("VALUE"), Files.readString(tree.resolve("mm/a.c")));
    }

    @Test
    void headerEditThroughHardLinkReachesPrecompiledHeaders() throws Exception {
        Path link = Files.createLink(directory.resolve("link"), tree.resolve("include/linux/mm.h"));
        // Younger files are always read again.
        Thread.sleep(3100);
        assertTrue(build(NONE).inputs().contains("include/linux/fs.h"), "the precompiled header was used");
        var time = Files.getLastModifiedTime(link);
        Files.setLastModifiedTime(Files.writeString(link, header(2)), time);
        Thread.sleep(3100);
        assertEquals("10", sum(build(NONE)));
    }

    @Test
    void filesOfAnEarlierSeriesAreGone() {
        assertTrue(build(patch("mm/new.c", adds("1"))).inputs().contains("mm/new.c"));
        Build base = build(NONE);
        assertEquals("5", sum(base));
        assertFalse(base.inputs().contains("mm/new.c"));
    }

    @Test
    void shortcutsHideNoCompileError() {
        assertRefused(patch("mm/e.c", adds("FROM_FS")), "\nmm/e.c:2:61: error: 'FROM_FS' undeclared");
        assertRefused(patch("include/linux/mm.h", header("getpid()")), "error: implicit declaration");
    }

    @Test
    void aNewOptionIsSwitchedOnButNotItsDependencies() throws IOException {
        Series series = patch(
                "mm/Kconfig.new",
                "config NEW\n\tbool \"new\"\n\tdepends on SWAP && NEEDED\n\thelp\n\t  config PROSE\n\t  bool\nconfig UNKNOWN\n\tbool\n\tdepends on USELESS\n");
        assertEquals(
                List.of("new options that stayed off: CONFIG_NEW, CONFIG_UNKNOWN"),
                build(series).notes());
        config("CONFIG_NEEDED=y\n");
        assertEquals(
                List.of("new options switched on: CONFIG_NEW", "new options that stayed off: CONFIG_UNKNOWN"),
                build(series).notes());
    }

    @Test
    void fragmentMustTakeEffect() throws IOException {
        config("CONFIG_UNKNOWN=y\n");
        assertRefused(NONE, "found CONFIG_UNKNOWN=n after configuring, expected y");
        assertEquals("5", sum(builder("").build(patch("mm/Kconfig.new", "config UNKNOWN\n\tbool\n"), Overlay.NONE)));
        config("CONFIG_SWAP=n\n");
        assertRefused(NONE, "pagetwin needs it");
        config("# CONFIG_KSM is not set here\n");
        assertRefused(NONE, "config:1: found");
    }

    @Test
    void fullConfigGetsRequiredOptions() throws IOException {
        config("CONFIG_CC_VERSION_TEXT=\"gcc\"\nCONFIG_ARM64=y\nCONFIG_ZRAM=m\n# CONFIG_SWAP is not set\n");
        List<String> notes = build(NONE).notes();
        assertEquals("built in on top of --config: CONFIG_ZRAM, CONFIG_SWAP", notes.get(0));
        assertTrue(notes.contains("SKIP KSM: no CONFIG_KSM"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void stoppedBuildLeavesNoProcessAndResumes(boolean confined) throws Exception {
        if (confined) {
            confine();
        }
        String seconds = "100." + ProcessHandle.current().pid();
        write("mm/hold", seconds);
        stop = () -> ProcessHandle.allProcesses()
                .anyMatch(process -> process.info().commandLine().orElse("").endsWith("sleep " + seconds));
        assertThrows(Unsupported.class, () -> build(NONE));
        assertFalse(stop.shouldStop());
        Build resumed = build(NONE);
        assertEquals(0, resumed.compiled());
        assertEquals("5", sum(resumed));
    }

    @Test
    void aMakefileReachesNothingOutsideItsObjects() throws IOException {
        confine();
        Build base = build(NONE);
        Path secret = Files.writeString(directory.resolve("secret"), "secret");
        String markers = Stream.of(
                        directory, tree, base.directory(), workspace(), Path.of("$(S)"), Path.of("$(O)/../sets"))
                .map(place -> "touch " + place + "/marker; ")
                .collect(Collectors.joining());
        String sees = "cat " + secret + " >$(O)/seen; ls -A " + System.getenv("HOME") + " | grep . >>$(O)/seen;"
                + " grep -v -e lo: -e '|' /proc/net/dev >>$(O)/seen; env | grep -e ^HOME= -e ^USER= >>$(O)/seen";
        build(patch("mm/Makefile", "$(shell " + markers + "touch $(O)/marker; " + sees + ")\n"));
        assertThat(Directories.filesBelow(directory))
                .filteredOn(file -> file.endsWith("marker"))
                .containsExactly(workspace().resolve("objects/marker"));
        assertThat(workspace().resolve("objects/seen")).isEmptyFile();
    }

    @Test
    void aMakefileHasNoEffectOnAnotherRun() {
        confine();
        String tampering =
                "$(shell sed -i s/VALUE/100/ $(S)/mm/b.c; cd $(O)/mm && test -e b.o && gcc -c -xc /dev/null -o c.o)\n";
        assertEquals("13", sum(build(patch("mm/a.c", adds("10"), "mm/Makefile", tampering))));
        assertEquals("5", sum(build(NONE)));
        Build next = build(patch("mm/a.c", adds("10")));
        assertEquals("14", sum(next));
        assertEquals(1, next.compiled());
    }

    @ParameterizedTest
    @ValueSource(strings = {"include/linux", "include/alias/mm.h"})
    void aFileOverADirectoryOrBehindALinkIsRefusedAndDoesNoHarm(String path) throws IOException {
        Files.createSymbolicLink(tree.resolve("include/alias"), Path.of("linux"));
        assertRefused(patch(path, ""), "both a file and a directory");
        assertEquals("6", sum(build(patch("mm/a.c", adds("VALUE + 1")))));
    }

    @Test
    void aBuildCannotChangeItsLog() throws IOException {
        confine();
        build(patch("mm/Makefile", "$(shell chmod 700 /proc/1/fd/1)\n"));
        assertFalse(Files.isExecutable(workspace().resolve("make.log")));
    }

    @Test
    void aQuotedSourceLineIsNoErrorOfTheHost() {
        assertRefused(patch("mm/a.c", "int = \"x: No space left on device\";\n"), "mm/a.c:1:5: error");
    }

    @Test
    void aLinkAmongTheObjectsIsNotFollowed() throws IOException {
        Path secret = Files.writeString(directory.resolve("secret"), "secret");
        assertRefused(
                patch("Makefile", MAKEFILE.replace("cp vmlinux", "ln -sf " + secret)),
                "make left no arch/arm64/boot/Image");
    }

    @Test
    void anEditOfASeriesThatChangesAHeaderCompilesOneFile() {
        assertEquals("11", sum(build(patch("include/linux/mm.h", header(2), "mm/a.c", adds("3")))));
        Series edited = patch("include/linux/mm.h", header(2), "mm/a.c", adds("4"));
        Build build = builder("").build(edited, edited.patched());
        assertEquals("12", sum(build));
        assertEquals(1, build.compiled());
        // The header is put back, which must not put the objects of the base out of date.
        build = build(patch("mm/b.c", adds("2")));
        assertEquals("6", sum(build));
        assertEquals(1, build.compiled());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aChangedFileIsCompiledBeforeAnyOther(boolean warm) {
        if (warm) {
            build(NONE);
        }
        long start = System.currentTimeMillis();
        assertRefused(patch("include/linux/mm.h", header(2), "mm/z.c", "int = ;\n"), "\nmm/z.c:1:5: error");
        assertThat(Directories.filesBelow(workspace()))
                .noneMatch(
                        file -> file.toString().endsWith(".o") && file.toFile().lastModified() > start);
    }

    @Test
    void anErrorThatTheBaseHasTooIsNotBlamedOnTheSeries() throws IOException {
        write("mm/a.c", "int = ;\n");
        Series series = patch("mm/a.c", "int = ;\nint more;\n");
        builder("").compileChanged(series);
        assertThrows(BadInput.class, () -> builder("").build(series, series.base()));
        assertEquals("5", sum(build(patch("mm/a.c", adds("1")))));
    }

    @Test
    void aFullDiskIsNotBlamedOnTheSources() {
        Series series = patch("mm/Makefile", "link: full\nfull:\n>@cat $(S)/Makefile >/dev/full\n");
        assertThat(assertThrows(Unsupported.class, () -> build(series)))
                .hasMessageContaining("failed on this machine")
                .hasMessageContaining("No space left on device");
    }

    @Test
    void aDamagedImageIsBuiltAgain() throws IOException {
        Files.writeString(build(NONE).image(), "cut short");
        assertEquals("5", sum(build(NONE)));
    }

    @Test
    void concurrentBuildsTakeTurnsAndCanBeCleaned() throws IOException {
        // Avoid the common pool: on JDK 25 it may have one thread, which Process.onExit() needs.
        var other = CompletableFuture.supplyAsync(
                () -> build(patch("mm/a.c", adds("2"))), work -> new Thread(work).start());
        assertEquals("7", sum(build(patch("mm/a.c", adds("3")))));
        assertEquals("6", sum(other.join()));
        BuildCache cache = new BuildCache(directory);
        assertTrue(
                cache.tryRunLocked(cache.list().get(0).directory(), _ -> assertThrows(BadInput.class, cache::clean)));
        assertEquals(4, cache.list().size(), "the workspace, the base and both series");
        assertTrue(cache.clean() > 0);
        assertEquals(List.of(), cache.list());
    }

    /** Runs a shell command once among the objects, after they are compiled, and stops the build at its end. */
    private void interruptAfter(String damage) throws IOException {
        Path reached = directory.resolve("reached");
        write(
                "mm/Makefile",
                "link: | damage generated.h\ngenerated.h:\n>@echo whole >$@\ndamage:\n>@test -e " + reached + " || { "
                        + damage + "; touch " + reached + "; exec sleep 100; }\ndamage: mm/main.o\n");
        stop = () -> Files.exists(reached);
        assertThrows(Unsupported.class, () -> build(NONE));
        stop = Stop.NEVER;
    }

    @Test
    @Tag("slow")
    void anInterruptedBuildKeepsOnlyItsFinishedObjects() throws IOException {
        interruptAfter(
                ": >mm/a.o; truncate -s -9 mm/.b.o.cmd; sleep 0.02; gcc -c -xc /dev/null -o mm/c.o; echo half >generated.h");
        Build resumed = build(NONE);
        assertEquals(3, resumed.compiled());
        assertEquals("5", sum(resumed));
        assertThat(workspace().resolve("objects/generated.h")).hasContent("whole");
        byte[] image = resumed.imageBytes();
        new BuildCache(directory).clean();
        assertThat(build(NONE).imageBytes()).isEqualTo(image);
    }

    @Test
    void damageWithoutAMarkerIsRepaired() throws IOException {
        build(NONE);
        Path objects = workspace().resolve("objects/mm");
        Files.writeString(objects.resolve("a.o"), "");
        Files.write(objects.resolve("b.o"), Arrays.copyOf(Files.readAllBytes(objects.resolve("b.o")), 500));
        Files.writeString(objects.resolve(".c.o.cmd"), "\nsource_mm/c.o := c.c\n\ndeps_mm/c.o := \\\n");
        Build repaired = build(patch("mm/d.c", adds("2")));
        assertEquals(4, repaired.compiled());
        assertEquals("6", sum(repaired));
    }

    @Test
    @Tag("slow")
    void aBuildWaitsForTheCompilersOfAKilledOne() throws IOException {
        Path ended = directory.resolve("ended");
        interruptAfter("trap '' TERM; (sleep 1.5; : >mm/a.o; touch " + ended + ") >/dev/null 2>&1 & trap - TERM");
        Build resumed = build(NONE);
        assertThat(ended).exists();
        assertEquals(1, resumed.compiled());
        assertEquals("5", sum(resumed));
    }

    @Test
    void aMakeThatASignalEndsIsNoCompileError() {
        assertThat(new MakeOutput("", 130).toException(directory)).isInstanceOf(Unsupported.class);
    }

    @Test
    @Tag("slow")
    void theImageDoesNotDependOnTheCachePath() {
        Series series = patch("mm/a.c", adds("2"));
        byte[] image = build(series).imageBytes();
        try (KernelBuilder elsewhere = new KernelBuilder(
                tree,
                null,
                DebugOptions.NONE,
                directory.resolve("other/cache"),
                new Toolchain("", sandbox),
                Progress.NONE,
                stop)) {
            assertThat(elsewhere.build(series, series.patched()).imageBytes()).isEqualTo(image);
        }
    }
}
