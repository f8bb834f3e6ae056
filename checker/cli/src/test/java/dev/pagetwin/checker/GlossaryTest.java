package dev.pagetwin.checker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Identifiers, bug ids, .cex keywords and JSON keys use the kernel's terms. Comments and messages are not checked. */
class GlossaryTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root", "../.."));

    /** Each banned word, in the singular, and its replacement. */
    private static final Map<String, String> BANNED = Map.ofEntries(
            Map.entry("area", "VMA, swap device or category"),
            Map.entry("complaint", "error line"),
            Map.entry("due", "expected"),
            Map.entry("effort", "budget"),
            Map.entry("film", "recording"),
            Map.entry("flaw", "bug"),
            Map.entry("folder", "directory"),
            Map.entry("ledger", "accounting"),
            Map.entry("mended", "fixed"),
            Map.entry("meter", "progress"),
            Map.entry("orphan", "leaked tags"),
            Map.entry("posting", "series"),
            Map.entry("premise", "precondition"),
            Map.entry("provoked", "trigger"),
            Map.entry("story", "description"),
            Map.entry("troubled", "injected failure"));

    /** Linux's own names, such as {@code arch_swap_invalidate_area}. */
    private static final Pattern LINUX = Pattern.compile("(?i)invalidate_?(tags_)?area|vm_area");

    /** Comments, and literals that contain a space. The other literals, in group 1, are ids, keywords and keys. */
    private static final Pattern PROSE = Pattern.compile(
            "(?s)//[^\n]*|/\\*.*?\\*/|\"\"\".*?\"\"\"|'(?:\\\\.|[^'\\\\])'|(\"[\\w.=-]*\")|\"(?:\\\\.|[^\"\\\\])*+\"");

    private static final Pattern WORD = Pattern.compile("[A-Z]+(?![a-z])|[A-Z]?[a-z]+");

    @Test
    void sourcesUseNoBannedWord() throws IOException {
        List<String> found = new ArrayList<>();
        for (String directory : List.of("spec", "impl", "checker")) {
            for (Path file : sources(ROOT.resolve(directory))) {
                banned(Files.readString(file)).forEach(advice -> found.add(file.getFileName() + ": " + advice));
            }
        }
        assertThat(found).isEmpty();
    }

    @Test
    void findsBannedWordsInNamesAndKeysOnly() {
        assertThat(banned("int dueTags = MAX_AREAS; put(\"orphans\");")).hasSize(3);
        assertThat(banned("swapInvalidateArea(history); // an area\n print(\"it is due\");"))
                .isEmpty();
    }

    private static List<Path> sources(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            List<Path> files = all.filter(file -> file.toString().matches(".*/src/\\w+/java/.*\\.java"))
                    .filter(file -> !file.endsWith("GlossaryTest.java"))
                    .toList();
            assertThat(files).as("sources in %s", directory).isNotEmpty();
            return files;
        }
    }

    private static List<String> banned(String source) {
        String names = LINUX.matcher(PROSE.matcher(source).replaceAll(" $1 ")).replaceAll(" ");
        return WORD.matcher(names)
                .results()
                .map(word -> word.group().toLowerCase(Locale.ROOT).replaceFirst("s$", ""))
                .filter(BANNED::containsKey)
                .distinct()
                .map(word -> "found '" + word + "', expected " + BANNED.get(word))
                .toList();
    }
}
