package dev.pagetwin.spec.op.catalog;

import dev.pagetwin.spec.id.Rejection;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Reads {@code rejections.txt}: the rejections that each operation's guard can return. */
final class RejectionTable {
    private static final String FILE = "rejections.txt";
    private static final Map<String, Set<Rejection>> BY_OPERATION = parse(read());

    private RejectionTable() {}

    static Set<Rejection> of(String operation) {
        Set<Rejection> rejections = BY_OPERATION.get(operation);
        if (rejections == null) {
            throw new IllegalStateException(FILE + " has no row for " + operation);
        }
        return rejections;
    }

    private static Map<String, Set<Rejection>> parse(String text) {
        Map<String, Set<Rejection>> table = new HashMap<>();
        for (String row : text.replaceAll("\\R +", " ").lines().toList()) {
            if (row.isBlank() || row.startsWith("#")) {
                continue;
            }
            String[] words = row.split(" +");
            Set<Rejection> rejections = EnumSet.noneOf(Rejection.class);
            for (int i = 1; i < words.length; i++) {
                rejections.add(Rejection.valueOf(words[i]));
            }
            table.put(words[0], Collections.unmodifiableSet(rejections));
        }
        return table;
    }

    private static String read() {
        try (InputStream in = RejectionTable.class.getResourceAsStream(FILE)) {
            if (in == null) {
                throw new IllegalStateException(FILE + " is missing");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
