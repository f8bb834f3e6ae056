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

/**
 * Helpers for parsing {@code presets.txt} and {@code features.txt}, the two tables that say which operations of the
 * model a search may use. Both tables list <em>items</em> to disable, which have three forms:
 *
 * <ul>
 *   <li>{@code mmap} is the whole operation.
 *   <li>{@code mmap len=1|2} is mmap with the argument {@code len} equal to 1 or 2.
 *   <li>{@code mmap len!=1|2} is mmap with any other value of {@code len}.
 * </ul>
 */
final class TableText {
    /** Splits an item at a space, {@code =} or {@code !=}: {@code mmap len!=1|2} gives mmap, len and {@code 1|2}. */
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
     * Passes each line of the text to the parser, except for blank lines and comments. A line that ends in a comma
     * continues on the next.
     *
     * @param file the file's name, for error messages
     * @throws IllegalArgumentException with the line, if one is malformed
     */
    static void forEachLine(String file, String text, Consumer<String> parser) {
        String joined = text.replaceAll(",\\R +", ", ");
        for (String line : joined.lines().toList()) {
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

    /**
     * Expands an item to one entry for each value that it disables. If {@code bounds}, the size of the model, allows
     * lengths from 1 to 3, then {@code mmap len!=2} gives {@code mmap len=1} and {@code mmap len=3}. An item without an
     * argument is returned as it is.
     */
    static List<String> disabled(String item, Bounds bounds) {
        OpKind kind = operation(item);
        String[] words = SEPARATOR.split(item); // operation, argument, values
        if (words.length == 1) {
            return List.of(item);
        }
        OpKind.Arg arg = kind.args().stream()
                .filter(candidate -> candidate.name().equals(words[1]))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unknown argument " + words[1]));
        List<String> listedValues = List.of(words[2].split("\\|"));
        List<String> disabledValues = listedValues;
        if (item.contains("!=")) {
            disabledValues = arg.domain(bounds).stream()
                    .map(Preset::formatValue)
                    .filter(value -> !listedValues.contains(value))
                    .toList();
        }
        return disabledValues.stream()
                .map(value -> kind + " " + arg.name() + "=" + value)
                .toList();
    }

    static <T extends Object> T require(@Nullable T value, String error) {
        if (value == null) {
            throw new IllegalArgumentException(error);
        }
        return value;
    }
}
