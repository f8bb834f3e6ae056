package dev.pagetwin.checker.kernel.build;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.pagetwin.checker.cex.Resource;
import dev.pagetwin.checker.host.Subprocess;
import dev.pagetwin.checker.kernel.patch.Overlay;
import dev.pagetwin.checker.kernel.patch.Series;
import dev.pagetwin.checker.search.Progress;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.stop.Unsupported;
import dev.pagetwin.checker.target.BadInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds a tiny tree with the host's compiler. Its Image is a program that prints the sum of its files' values. */
class KernelBuilderTest {
    private static final String MAKEFILE = """
            VERSION = 6
            PATCHLEVEL = 12
            .RECIPEPREFIX = >
            S ?= $(CURDIR)
            allnoconfig olddefconfig:
            >@grep -v -e UNKNOWN -e "$$(grep -q NEEDED=y $(KCONFIG_ALLCONFIG) && echo UNKNOWN || echo NEW=)" $(KCONFIG_ALLCONFIG) >$(O)/new
            >@mv $(O)/new $(O)/.config
            Image:
            >@echo >>$(O)/runs; mkdir -p $(O)/mm $(O)/arch/arm64/boot
            >@$(MAKE) -j1 -C $(O) -f $(S)/Makefile S=$(S) link
            link: $(patsubst $(S)/%.c,%.o,$(sort $(wildcard $(S)/mm/*.c)))
            >@if test -e $(HOLD); then echo $$$$ >$(HOLD); exec sleep 100; fi
            >@rm -f vmlinux.a; ar crT vmlinux.a $^; gcc -o vmlinux $^; cp vmlinux arch/arm64/boot/Image
            mm/%.o: $(S)/mm/%.c
            >@echo '  CC      $@'
            >@$(CC) -Wp,-MMD,$@.d -I$(S)/include -Werror=implicit-function-declaration $(KCFLAGS) -DKBUILD_BASENAME=$* -c -o $@ $<
            >@(echo; sed '1s,^[^:]*,$@,' $@.d) >mm/.$*.o.cmd
            -include $(wildcard $(O)/mm/.*.cmd)
            """;
    private static final Series NONE = new Series("none", Overlay.NONE, List.of(), List.of());

    @TempDir
    Path directory;

    private Path tree;
    private Path config;
    private Stop stop = Stop.NEVER;

    @BeforeEach
    void createTree() throws IOException {
        assumeTrue(KernelBuilder.missingTools("").isEmpty(), "needs the tools that build a kernel");
        createTree("linux");
    }

    private void createTree(String name) throws IOException {
        tree = directory.resolve(name);
        write("Makefile", MAKEFILE + "HOLD = " + directory.resolve("hold") + "\n");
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

    private static Series patch(String path, String text) {
        Overlay after = new Overlay(new TreeMap<>(Map.of(path, new Overlay.Entry(Overlay.Kind.FILE, text))));
        return new Series("patch", Overlay.NONE, List.of(new Series.Patch("patch", after)), List.of());
    }

    private KernelBuilder builder(String prefix) {
        return new KernelBuilder(tree, config, false, directory, prefix, Progress.NONE, stop);
    }

    private Build build(Series series) {
        return builder("").build(series, series.patched());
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
    void theEstimateCountsOnlyTheUsersOfAChangedFile() throws IOException {
        write("mm/own.h", "");
        write("mm/a.c", "#include \"own.h\"\n");
        write("mm/b.c", "#include \"own.h\"\n");
        Workspace workspace = new Workspace(Path.of(build(NONE).sourceRoot()).getParent());
        assertEquals(3 * BuildProgress.work("mm/a.o"), workspace.outdated(Set.of("mm/own.h", "mm/c.c"), 1000));
        assertEquals(0, workspace.outdated(Set.of("include/linux/unused.h", "mm/unbuilt.c"), 1000));
    }

    @Test
    void equalSourcesRunNoMakeEvenIfBuiltInPlace() throws IOException {
        Build first = build(NONE);
        createTree("second");
        for (String product : List.of(
                ".config", "vmlinux", "include/generated/autoconf.h", "mm/a.o", "mm/table.c", "mm/.table.c.cmd")) {
            write(product, "stale");
        }
        assertEquals(first.directory(), build(NONE).directory());
        assertEquals("\n", Files.readString(Path.of(first.sourceRoot()).resolveSibling("objects/runs")));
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
    void newOptionsAreSwitchedOnWithTheirDependencies() {
        Series series = patch(
                "mm/Kconfig.new",
                "config NEW\n\tbool \"new\"\n\tdepends on SWAP && NEEDED\n\thelp\n\t  depends on PROSE\nconfig UNKNOWN\n\tbool\n\tdepends on USELESS\n");
        assertEquals(
                List.of(
                        "new options switched on: CONFIG_NEW",
                        "their dependencies switched on, but not in the base kernel: CONFIG_NEEDED",
                        "new options that stayed off (see --config): CONFIG_UNKNOWN"),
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

    @Test
    void stoppedBuildLeavesNoProcessAndResumes() throws Exception {
        Path hold = Files.createFile(directory.resolve("hold"));
        stop = () -> hold.toFile().length() > 0;
        assertThrows(Unsupported.class, () -> build(NONE));
        assertTrue(ProcessHandle.of(Long.parseLong(Files.readString(hold).strip()))
                .flatMap(process -> process.info().command())
                .isEmpty());
        Files.delete(hold);
        Build resumed = build(NONE);
        assertEquals(0, resumed.compiled());
        assertEquals("5", sum(resumed));
    }

    @Test
    void concurrentBuildsTakeTurnsAndCanBeCleaned() throws IOException {
        var other = CompletableFuture.supplyAsync(() -> build(patch("mm/a.c", adds("2"))));
        assertEquals("7", sum(build(patch("mm/a.c", adds("3")))));
        assertEquals("6", sum(other.join()));
        BuildCache cache = new BuildCache(directory);
        assertTrue(
                cache.tryLocked(cache.list().get(0).directory(), locked -> assertThrows(BadInput.class, cache::clean)));
        assertEquals(3, cache.list().size());
        assertTrue(cache.clean() > 0);
        assertEquals(List.of(), cache.list());
    }

    @Test
    void missingToolsAreNamed() {
        assertTrue(assertThrows(BadInput.class, () -> builder("absent-").build(NONE, Overlay.NONE))
                .getMessage()
                .contains("absent-gcc, absent-ld"));
    }
}
