package dev.pagetwin.spec.preset;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The syntax that {@code presets.txt} and {@code features.txt} share. */
final class TableText {
    /** Splits an item such as {@code mmap len!=1|2} into operation, argument and values. */
    private static final Pattern SEPARATOR = Pattern.compile(" |!?=");

    private TableText() {}

    static String read(String file) {
        try (InputStream in = require(TableText.class.getResourceAsStream(file), file + " is missing")) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Parses each line that is no comment. A line that ends in a comma continues on the next.
     *
     * @throws IllegalArgumentException with the line, if one is malformed
     */
    static void forEachLine(String file, String text, Consumer<String> parser) {
        for (String line : text.replaceAll(",\\R +", ", ").lines().toList()) {
            try {
                if (!line.isBlank() && !line.strip().startsWith("#")) {
                    parser.accept(line);
                }
            } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
                throw new IllegalArgumentException(file + ": " + e.getMessage() + ", in: " + line.strip(), e);
            }
        }
    }

    /** The operation of an item such as {@code mmap len!=2}. */
    static OpKind operation(String item) {
        String name = item.split(" ")[0];
        return require(Ops.named(name), "unknown operation " + name);
    }

    /** Expands an item such as {@code mmap len!=2} to the format of {@link Preset#frozen}. */
    static List<String> disabled(String item, Bounds bounds) {
        OpKind kind = operation(item);
        String[] words = SEPARATOR.split(item);
        if (words.length == 1) {
            return List.of(item);
        }
        OpKind.Arg arg = kind.args().stream()
                .filter(candidate -> candidate.name().equals(words[1]))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unknown argument " + words[1]));
        List<String> values = List.of(words[2].split("\\|"));
        List<String> off = item.contains("!=")
                ? arg.domain(bounds).stream()
                        .map(Preset::text)
                        .filter(value -> !values.contains(value))
                        .toList()
                : values;
        return off.stream().map(value -> kind + " " + arg.name() + "=" + value).toList();
    }

    static <T extends Object> T require(@Nullable T value, String error) {
        if (value == null) {
            throw new IllegalArgumentException(error);
        }
        return value;
    }
}
