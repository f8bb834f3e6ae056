package dev.pagetwin.checker.linux.series.kbuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which config options are switched on for changed lines. */
class NeededOptionsTest {
    private static final String KCONFIG = """
            config A
            \tbool "a, if you like"
            config B
            \tbool "b"
            \tdepends on SWAP && (HAVE_PUD || A)
            \tselect HIDDEN
            config HIDDEN
            \tbool
            config HAVE_PUD
            \tbool
            config MEMORY_HOTPLUG
            \tbool "hotplug"
            config KASAN
            \tbool "kasan"
            config SELECTS_KASAN
            \tbool "selects"
            config EXCLUDES_SWAP
            \tbool "excludes"
            choice
            config LARGE_PAGES
            \tbool "large"
            endchoice
            if A
            source "mm/Kconfig"
            endif
            source "fs/other/Kconfig"
            """;
    private static final String MAKEFILE = """
            obj-$(CONFIG_B) += first.o \\
            \tb.o
            whole-y := part.o
            obj-$(CONFIG_A) += whole.o sub/
            ifdef CONFIG_INNER
            obj-y += inner.o
            endif
            obj-y += plain.o
            """;

    @TempDir
    Path tree;

    private static Map<String, String> resolve(Collection<String> options) {
        Map<String, String> config = new HashMap<>();
        options.forEach(option -> config.put(option, "y"));
        config.put("CONFIG_HIDDEN", config.getOrDefault("CONFIG_B", "n"));
        config.putIfAbsent("CONFIG_KASAN", config.getOrDefault("CONFIG_SELECTS_KASAN", "n"));
        config.put("CONFIG_SWAP", options.contains("CONFIG_EXCLUDES_SWAP") ? "n" : "y");
        return config;
    }

    /** The series adds the lines with NEW to a function with this body, in which a tilde ends a line. */
    private String chosen(String path, String body, Map<String, String> user) throws IOException {
        StateFiles.write(tree.resolve("Kconfig"), KCONFIG);
        StateFiles.write(tree.resolve("mm/Kconfig"), "config INNER\n\tbool \"inner\"\n");
        StateFiles.write(tree.resolve("fs/other/Kconfig"), "config OTHER_FS\n\ttristate \"fs\"\n");
        StateFiles.write(tree.resolve("mm/Makefile"), MAKEFILE);
        String text = ("void f(void)~{~" + body + "~}~").replace('~', '\n');
        List<String> lines = text.lines().toList();
        List<Series.Hunk> hunks = IntStream.range(0, lines.size())
                .filter(i -> lines.get(i).contains("NEW"))
                .mapToObj(i -> new Series.Hunk(i + 1, 1, i + 1, 1))
                .toList();
        var change = new Series.FileChange(path, text.replaceAll(".*NEW.*", ""), text, hunks);
        var needed = new NeededOptions(
                tree,
                new Series("test", Overlay.NONE, List.of(), List.of(change)),
                new ConfigRequest("test", user, /* full= */ false, DebugOptions.NONE, List.of()),
                List.of());
        return String.join(" ", needed.choose(NeededOptionsTest::resolve)).replace("CONFIG_", "");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ':', textBlock = """
            A       : #ifdef CONFIG_A~NEW();~#endif
            A       : #ifndef CONFIG_A~#else~NEW();~#endif
            A       : #if defined(CONFIG_HAVE_PUD) || IS_ENABLED(CONFIG_A)~NEW();~#endif
            A B     : #ifdef CONFIG_HIDDEN~NEW();~#endif
            A       : if (x && IS_ENABLED(CONFIG_A)) {~g();~NEW();~}
            A       : if (!IS_ENABLED(CONFIG_A) || x)~return;~NEW();
            A       : if (!IS_ENABLED(CONFIG_A))~g();~else if (x)~NEW();
            A       : x = IS_ENABLED(CONFIG_A) && NEW();
            A       : #ifdef CONFIG_A~NEW();~#else~NEW();~#endif
            ''      : #ifdef CONFIG_A~NEW();~#else~NEW();~NEW();~#endif
            ''      : if (IS_ENABLED(CONFIG_A))~g();~NEW();
            ''      : #ifdef CONFIG_A~#else~NEW();~#endif
            ''      : #ifdef CONFIG_A~/* NEW */~#endif
            ''      : #if !defined(CONFIG_SWAP) && defined(CONFIG_A)~NEW();~#endif
            ''      : #ifdef CONFIG_A~#ifdef CONFIG_HAVE_PUD~NEW();~#endif~#endif
            """)
    void followsTheConditionsOfALine(String expected, String body) throws IOException {
        assertThat(chosen("mm/plain.c", body, Map.of())).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"b.c, A B", "part.c, A", "sub/any.c, A", "inner.c, A INNER", "plain.c, ''"})
    void followsTheMakefiles(String file, String expected) throws IOException {
        assertThat(chosen("mm/" + file, "NEW();", Map.of())).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"KASAN", "SELECTS_KASAN", "EXCLUDES_SWAP", "LARGE_PAGES", "MEMORY_HOTPLUG", "OTHER_FS"})
    void leavesHarmfulAndUselessOptionsOff(String option) throws IOException {
        assertThat(chosen("mm/plain.c", "#ifdef CONFIG_" + option + "~NEW();~#endif", Map.of()))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"CONFIG_A", "CONFIG_B", "CONFIG_HIDDEN"})
    void theUsersConfigWins(String off) throws IOException {
        assertThat(chosen("mm/b.c", "NEW();", Map.of(off, "n"))).isEmpty();
    }
}
