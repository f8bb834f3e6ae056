package dev.pagetwin.checker.linux.series.kbuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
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
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Incremental builds and their messages, in a tiny tree whose Makefiles descend and link in sub-makes as kbuild's do.
 */
@Needs({"make", "gcc", "flex", "bison", "bc", "perl"})
@Tag("slow")
class RebuildTest {
    private static final String TOP = """
            VERSION = 6
            PATCHLEVEL = 12
            .RECIPEPREFIX = >
            export S ?= $(CURDIR)
            allnoconfig:
            >@cp $(KCONFIG_ALLCONFIG) $(O)/.config
            prepare:
            Image:
            >@cd $(O); echo >>walks; mkdir -p mm arch/arm64/boot
            >@cd $(O); echo "#define OPTION $$(grep -c OPTION=y .config)" >new; cmp -s new option.h || mv new option.h
            >@cd $(O); $(MAKE) -f $(S)/scripts/Makefile.build obj=mm need-builtin=1
            >@cd $(O); $(MAKE) -f $(S)/scripts/Makefile.vmlinux
            """;
    private static final String BUILD = """
            .RECIPEPREFIX = >
            include $(S)/mm/Makefile
            COMMAND = $(CC) -Wp,-MMD,$@.d -I$(S)/include -I. -O2 -Wall $(KCFLAGS) -DKBUILD_BASENAME=$* -c -o $@ $<
            all: $(addprefix mm/,$(obj-y))
            >@rm -f vmlinux.a; ar crT vmlinux.a $^
            mm/%.o: $(S)/mm/%.c
            >@echo '  CC      $@'
            >@$(COMMAND)
            >@(echo 'savedcmd_$@ := $(COMMAND)'; sed '1s,^[^:]*,$@,' $@.d) >mm/.$*.o.cmd
            -include $(wildcard mm/.*.cmd)
            """;
    private static final String OBJECTS = "obj-y = a.o b.o main.o";
    private static final String BROKEN = "int = ;\n";

    @TempDir
    Path directory;

    private Path config;
    private final List<String> progress = new ArrayList<>();

    @BeforeEach
    void createTree() throws IOException {
        write("Makefile", TOP);
        write("scripts/Makefile", "");
        write("scripts/Makefile.build", BUILD);
        write("scripts/Makefile.vmlinux", "vmlinux: vmlinux.a; @gcc -o $@ $$(ar t $<) && cp $@ " + Make.IMAGE);
        write("drivers/Makefile", "");
        write("mm/Makefile", OBJECTS);
        for (String line : Resource.text(Make.class, "common-headers.h").split("\n")) {
            if (line.startsWith("#include")) {
                write("include/" + line.replaceAll(".*<|>", ""), "");
            }
        }
        // As in Linux, an object shows whether the common headers were read.
        write("include/linux/fs.h", "enum { COUNTED = __COUNTER__ };\nint declared(void);\n");
        write("mm/own.h", "#define VALUE 1\n");
        write("mm/a.c", "#include \"own.h\"\nint a = VALUE;\n");
        write("mm/b.c", "#include <option.h>\nint b = OPTION;\n");
        write("mm/main.c", "extern int a, b;\nint main(void) { return 10 * a + b; }\n");
    }

    private void write(String path, String text) throws IOException {
        StateFiles.write(directory.resolve("linux").resolve(path), text);
    }

    private static Overlay overlay(Overlay before, Map<String, String> files) {
        Overlay after = new Overlay(new TreeMap<>(before.files()));
        files.forEach((path, text) -> after.files().put(path, new Overlay.Entry(Overlay.Kind.FILE, text)));
        return after;
    }

    /** Each patch writes some files. */
    @SafeVarargs
    private static Series series(Map<String, String>... patches) {
        List<Series.Patch> series = new ArrayList<>();
        Overlay version = Overlay.NONE;
        for (Map<String, String> files : patches) {
            version = overlay(version, files);
            series.add(new Series.Patch("patch", version));
        }
        return new Series("series", Overlay.NONE, series, List.of());
    }

    private <T> T with(Function<KernelBuilder, T> work) {
        Toolchain tools = new Toolchain("", Sandbox.NONE);
        Progress shown = (activity, _, _) -> progress.add(activity);
        try (KernelBuilder builder = new KernelBuilder(
                directory.resolve("linux"), config, DebugOptions.NONE, directory, tools, shown, Stop.NEVER)) {
            return work.apply(builder);
        }
    }

    private Build build(Series series) {
        return with(builder -> builder.build(series, series.patched()));
    }

    private void assertBuilds(Series series, int compiled, int result) {
        Build build = build(series);
        assertEquals(compiled, build.compiled(), "files compiled");
        assertEquals(
                result,
                new Subprocess(build.image().toString())
                        .run(directory, Duration.ofMinutes(1))
                        .code());
    }

    private Path workspace() {
        return directory.resolve("builds/workspaces/6.12");
    }

    private long walks() throws IOException {
        return Files.size(workspace().resolve("objects/walks"));
    }

    private List<String> warnings(Series series) {
        return with(builder -> builder.newWarnings(series, build(series()), build(series))).stream()
                .map(warning -> warning.text().replaceFirst(":\\d+: warning: .*\\[", " ["))
                .toList();
    }

    private List<MiddlePatch> middle(Series series) {
        return with(builder -> builder.middlePatches(series, build(series()), build(series)));
    }

    @Test
    void aRebaseCompilesOnlyWhatDependsOnIt() throws IOException {
        assertBuilds(series(), 3, 10);
        write("drivers/net/card.c", "int card;\n");
        assertBuilds(series(), 0, 10);
        write("mm/Makefile", OBJECTS + " new.o");
        write("mm/Kconfig", "config NEW\n\tbool\n");
        write("mm/new.c", "");
        write("mm/own.h", "#define VALUE 2\n");
        assertBuilds(series(), 2, 20);
        Overlay startOfGitRange = overlay(Overlay.NONE, Map.of("mm/own.h", "#define VALUE 3\n"));
        assertBuilds(new Series("range", startOfGitRange, List.of(), List.of()), 1, 30);
    }

    @Test
    void anOptionCompilesOnlyItsUsersAndEachConfigSeesEveryRebase() throws IOException {
        build(series());
        config = Files.writeString(directory.resolve("config"), "CONFIG_OPTION=y\n");
        assertBuilds(series(), 1, 11);
        write("mm/own.h", "#define VALUE 2\n");
        assertBuilds(series(), 1, 21);
        config = null;
        assertBuilds(series(), 1, 20);
        assertThat(Directories.subdirectories(workspace().getParent())).containsExactly(workspace());
    }

    @Test
    void onlyTheLastConfigsKeepTheirObjects() throws IOException {
        for (int i = 0; i < 5; i++) {
            config = Files.writeString(directory.resolve("config"), "CONFIG_NUMBER=" + i + "\n");
            assertBuilds(series(), i == 0 ? 3 : 0, 10);
        }
        assertThat(workspace().resolve("sets").toFile().list())
                .filteredOn(name -> name.startsWith("base"))
                .hasSize(4);
    }

    @Test
    void anEditWalksNoMakefileAndTheLastSeriesCostsNothing() throws IOException {
        build(series());
        long walks = walks();
        assertBuilds(series(Map.of("mm/a.c", "int a = 2;\n")), 1, 20);
        assertBuilds(series(Map.of("mm/a.c", "int a = 3;\n")), 1, 30);
        assertBuilds(series(Map.of("mm/b.c", "int b = 4;\n")), 1, 14);
        assertEquals(walks, walks());
        assertThrows(CompileError.class, () -> build(series(Map.of("mm/b.c", BROKEN))));
        assertBuilds(series(Map.of("mm/b.c", "int b = 5;\n")), 1, 15);
    }

    @Test
    void relinksAfterRebaseOfUnbuiltFiles() throws IOException {
        build(series());
        long walks = walks();
        write("drivers/net/card.c", "int card;\n");
        write("mm/a.c", "int a = 2;\n");
        assertBuilds(series(), 1, 20);
        assertEquals(walks, walks());
    }

    @Test
    void theArchitecturesOwnFilesAreOnlyCompiledUnlessABuildRunsThem() {
        assertThat(List.of("arch/arm64/kernel/mte.c", "arch/arm64/kvm/mmu.c"))
                .allMatch(SeriesVersions::isOnlyKernelCode);
        assertThat(List.of(
                        "arch/arm64/kernel/asm-offsets.c",
                        "arch/arm64/kernel/pi/relacheck.c",
                        "arch/arm64/kernel/vdso/vgettimeofday.c",
                        "arch/arm64/kvm/hyp/nvhe/gen-hyprel.c"))
                .noneMatch(SeriesVersions::isOnlyKernelCode);
    }

    @Test
    void runsWholeMakeForIncludedCFile() throws IOException {
        write("drivers/shared.c", "int a = 2;\n");
        write("mm/a.c", "#include \"../drivers/shared.c\"\n");
        build(series());
        long walks = walks();
        write("drivers/shared.c", "int a = 3;\n");
        assertBuilds(series(), 1, 30);
        assertThat(walks()).isGreaterThan(walks);
    }

    @Test
    void anIncrementalImageEqualsACleanBuild() throws IOException {
        build(series());
        write("mm/main.c", "int main(void) { return __COUNTER__; }\n");
        byte[] incremental = build(series()).imageBytes();
        new BuildCache(directory).clean();
        assertThat(build(series()).imageBytes()).isEqualTo(incremental);
    }

    @Test
    void aBrokenBaseShowsBeforeOtherFilesAreCompiledAndItsLogStays() throws IOException {
        build(series());
        write("mm/own.h", "#define VALUE 2\n");
        write("mm/main.c", BROKEN);
        progress.clear();
        CompileError error = assertThrows(CompileError.class, () -> build(series()));
        assertThat(progress).noneMatch(line -> line.startsWith("compiling file"));
        assertThat(String.join("\n", error.output())).contains("mm/main.c:1:5: error: ", "| int = ;");
        assertBuilds(series(Map.of("mm/main.c", "int main(void) { return 7; }\n")), 1, 7);
        assertThat(progress).anyMatch(line -> line.startsWith("without the series, the kernel does not build"));
        assertThat(Path.of(error.lines().get(0).replaceFirst(".* in ", "")))
                .content()
                .contains("mm/main.c:1:5");
    }

    @Test
    void onlyNewWarningsAreReportedAlsoFromTheCache() throws IOException {
        String old = "int b;\nvoid f(void) { int x; }\n";
        write("mm/b.c", old);
        Series series = series(Map.of("mm/b.c", "void g(void) { int x; }\n" + old));
        assertThat(warnings(series)).containsExactly("mm/b.c:1 [-Wunused-variable]");
        Directories.delete(workspace());
        assertThat(warnings(series)).containsExactly("mm/b.c:1 [-Wunused-variable]");
        assertThat(workspace()).doesNotExist();
    }

    @Test
    void aHeaderCanWarnInUnchangedFiles() {
        Series series =
                series(Map.of("mm/own.h", "#define VALUE 1; static int x\n", "include/linux/mm.h", "#warning\n"));
        assertThat(warnings(series))
                .hasSize(2)
                .anyMatch(text -> text.endsWith("[-Wunused-variable]"))
                .contains("include/linux/mm.h:1 [-Wcpp]");
    }

    @Test
    void aWarningThatThePrecompiledHeaderHidInTheBaseIsNotNew() throws IOException {
        String old = "#pragma GCC diagnostic warning \"-Wmissing-prototypes\"\nint declared(void) { return 0; }\n";
        write("mm/b.c", old + "int b;\n");
        Series series = series(Map.of("mm/b.c", old + "int b = 1;\n"));
        assertThat(warnings(series)).isEmpty();
        assertThat(build(series()).warnings()).isEmptyFile();
        assertThat(build(series).warnings()).isNotEmptyFile();
    }

    @Test
    void middlePatchesAreTestedWithoutAKernelEach() throws IOException {
        Series series = series(
                Map.of("mm/b.c", BROKEN),
                Map.of("mm/b.c", "int b;\n", "mm/unbuilt.c", BROKEN),
                Map.of("mm/own.h", "#define RENAMED 1\n"),
                Map.of("mm/a.c", "#include \"own.h\"\nint a = RENAMED;\n"),
                Map.of("mm/own.h", BROKEN),
                Map.of("mm/own.h", "#define RENAMED 2\n"),
                Map.of("mm/Makefile", OBJECTS + " late.o"),
                Map.of("mm/late.c", ""));
        List<MiddlePatch> tested = middle(series);
        assertThat(tested)
                .map(patch -> patch.status() + " " + patch.files())
                .containsExactly(
                        "BROKEN 0", "COMPILES 1", "BROKEN 0", "COMPILES 1", "BROKEN 0", "COMPILES 1", "BROKEN 0");
        assertThat(tested.get(2).output()).anyMatch(line -> line.contains("'VALUE' undeclared"));
        assertThat(Directories.subdirectories(directory.resolve("builds/kernels")))
                .hasSize(2);
        Directories.delete(workspace());
        assertEquals(tested, middle(series));
        assertThat(workspace()).doesNotExist();
    }

    @Test
    void aMiddlePatchWhoseFilesStayAsTheyAreIsNotCompiledAgain() throws IOException {
        assertThat(middle(series(Map.of("mm/a.c", "int a;\n"), Map.of("mm/b.c", "int b;\n"))))
                .containsExactly(new MiddlePatch(1, MiddlePatch.Status.COMPILES, 0, List.of()));
        assertThat(progress).noneMatch(line -> line.contains("compiling patch"));
    }

    @Test
    void theEstimateComesFromTheFilesThatAreOutOfDate() throws IOException {
        build(series());
        assertThat(progress).anyMatch(line -> line.endsWith(" of 3")).noneMatch(line -> line.contains("left"));
        write("mm/own.h", "#define VALUE 2\n");
        progress.clear();
        build(series());
        assertThat(progress).noneMatch(line -> line.endsWith(" of 3"));
        BuildProgress estimate = new BuildProgress((activity, _, _) -> progress.add(activity), Stop.NEVER);
        estimate.reportEstimate(Map.of("small", 10_000_000L, "large", 90_000_000L), List.of("small"), 60);
        assertThat(progress).endsWith("compiling file 1 of 2, about 9 min left");
    }

    @Test
    void aCommandEvictsOnlyWhatOthersHaveLeft() {
        Build earlier = build(series(Map.of("mm/a.c", "int a;\n")));
        System.setProperty("pagetwin.env." + BuildCache.LIMIT_VARIABLE, "0");
        try {
            assertThat(build(series()).image()).exists();
        } finally {
            System.clearProperty("pagetwin.env." + BuildCache.LIMIT_VARIABLE);
        }
        assertThat(earlier.directory()).doesNotExist();
        assertThat(workspace()).exists();
    }

    private static final String HEADER = """
        #ifndef MM_H
        #define MM_H
        #define LEVEL_1 1
        #define LEVEL(n) LEVEL_##n
        static inline int unused(void) { return 5; }
        static inline int inner(void)
        {
            asm volatile(".pushsection .rodata.str,\\"aMS\\",@progbits,1; 2: .string \\"" __FILE__ "\\"; .popsection");
            asm volatile(TEXT(.pushsection __bug_table,"aw"; .long 2b - .; .short __LINE__; .popsection));
            return 0;
        }
        static inline int outer(void) { return inner(); }
        #endif
        """;

    /** All three files read the header through the precompiled one. a.c uses a macro of it, and main.c a function. */
    private void buildWithCommonHeader() throws IOException {
        write("include/linux/mm.h", "#define QUOTE(x...) #x\n#define TEXT(x...) QUOTE(x)\n");
        write("include/linux/fs.h", HEADER);
        write(
                "mm/main.c",
                "#include <linux/mm.h>\n#include <linux/fs.h>\nextern int a, b;\n"
                        + "int main(void) { return 10 * a + b + outer(); }\n");
        write("mm/a.c", "#include <linux/mm.h>\n#include <linux/fs.h>\nint a = LEVEL(1);\n");
        assertBuilds(series(), 3, 10);
    }

    private static Map<String, String> headerWith(String old, String replacement) {
        return Map.of("include/linux/fs.h", HEADER.replace(old, replacement));
    }

    @Test
    void aChangedHeaderCompilesOnlyItsUsers() throws IOException {
        buildWithCommonHeader();
        assertBuilds(series(headerWith("return 0", "return 3")), 1, 13);
        assertBuilds(series(headerWith("LEVEL_1 1", "LEVEL_1 2")), 1, 20);
    }

    @Test
    @Tag("slow")
    void unusedCodeInAHeaderStillWarnsAndFails() throws IOException {
        buildWithCommonHeader();
        assertThat(warnings(series(headerWith("return 5", "int x; return 5"))))
                .containsExactly("include/linux/fs.h:5 [-Wunused-variable]");
        assertThrows(CompileError.class, () -> build(series(headerWith("return 5", "return missing"))));
    }

    @Test
    @Tag("slow")
    void aSeriesThatMayChangeTheConfigReusesNothing() throws IOException {
        buildWithCommonHeader();
        assertBuilds(series(headerWith("return 0", "return 3"), Map.of("mm/Kconfig", "")), 3, 13);
    }

    @Test
    void aReusedObjectHasTheLinesOfACompiledOne() throws IOException {
        buildWithCommonHeader();
        String old = lineNumbers(build(series()));
        String moved = "\n".repeat(20) + HEADER.replace("static inline int outer", "\nstatic inline int outer");
        Build reused = build(series(Map.of("include/linux/fs.h", moved)));
        assertEquals(0, reused.compiled());
        write("include/linux/fs.h", moved);
        assertThat(lineNumbers(reused)).isEqualTo(lineNumbers(build(series()))).isNotEqualTo(old);
    }

    private String lineNumbers(Build build) {
        return new Subprocess(List.of(
                        "readelf",
                        "-x",
                        "__bug_table",
                        "--debug-dump=info,decodedline",
                        build.vmlinux().toString()))
                .run(directory, Duration.ofMinutes(1))
                .outputOrThrow("readelf: ")
                .replaceAll(".*DW_AT_stmt_list.*", "");
    }

    @Test
    @Tag("slow")
    void reuseDoesNotDependOnEarlierSeries() throws IOException {
        buildWithCommonHeader();
        Map<String, String> moved = headerWith("#ifndef", "\n#ifndef");
        assertBuilds(series(moved, Map.of("mm/main.c", "int main(void) { return 7; }\n")), 1, 7);
        byte[] afterAnotherSeries = build(series(moved)).imageBytes();
        new BuildCache(directory).clean();
        assertThat(build(series(moved)).imageBytes()).isEqualTo(afterAnotherSeries);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"void takes(struct undeclared *p);", "static int undefined(void);"})
    void anUnusedPrototypeThatWarnsReusesNothing(String prototype) throws IOException {
        buildWithCommonHeader();
        assertBuilds(series(headerWith("#endif", prototype + "\n#endif")), 3, 10);
    }

    @Test
    @Tag("slow")
    void aChangeOfIndentationStillWarns() throws IOException {
        String function = "static inline void f(int *p)\n{\n if (*p)\n  p++;\n *p = 1;\n}\n#define VALUE 1\n";
        write("mm/own.h", function);
        write("include/linux/fs.h", "");
        assertThat(warnings(series(Map.of("mm/own.h", function.replace("*p = 1", " *p = 1")))))
                .containsExactly("mm/own.h:3 [-Wmisleading-indentation]");
    }

    @Test
    @Tag("slow")
    void aPoisonedNameStillFails() throws IOException {
        buildWithCommonHeader();
        assertThrows(CompileError.class, () -> build(series(headerWith("#endif", "#pragma GCC poison main\n#endif"))));
    }

    @Test
    @Tag("slow")
    void aNewHeaderCanHideAnother() throws IOException {
        write("include/hidden.h", "#define B 0\n");
        write("mm/b.c", "#include \"hidden.h\"\nint b = B;\n");
        buildWithCommonHeader();
        assertBuilds(series(headerWith("return 5", "return 6"), Map.of("mm/hidden.h", "#define B 4\n")), 1, 14);
    }

    @Test
    @Tag("slow")
    void aFunctionThatLosesItsUnusedCallerStillWarns() throws IOException {
        String functions =
                "static int f(void) { return 1; }\nstatic inline int g(void) { return f(); }\n#define VALUE 1\n";
        write("mm/own.h", functions);
        write("include/linux/fs.h", "");
        assertThat(warnings(series(Map.of("mm/own.h", functions.replace("f();", "1;")))))
                .containsExactly("mm/own.h:1 [-Wunused-function]");
    }

    @Test
    void onlyALongRebuildOfTheBaseIsPrecededByTheChangedFiles() throws IOException {
        build(series());
        Series broken = series(Map.of("mm/b.c", BROKEN));
        Function<KernelBuilder, Series> compileChanged = builder -> {
            builder.compileChanged(broken);
            return broken;
        };

        write("mm/a.c", "int a = 2;\n");
        with(compileChanged);
        assertThrows(CompileError.class, () -> build(broken));

        write("mm/own.h", "#define VALUE 3\n");
        assertThrows(CompileError.class, () -> with(compileChanged));
    }
}
