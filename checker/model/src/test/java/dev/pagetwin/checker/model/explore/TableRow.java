package dev.pagetwin.checker.model.explore;

import dev.pagetwin.spec.preset.Features;
import dev.pagetwin.spec.preset.Widening;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A preset's row in the committed output of {@code pagetwin explore --table}. */
record TableRow(String preset, String bounds, long states, long transitions, int depth, long together, String result) {
    private static final Path FILE = Path.of(System.getProperty("pagetwin.root"), "checker/docs/model-checked.tsv");

    static List<TableRow> read() throws IOException {
        return Files.readAllLines(FILE).stream()
                .skip(1)
                .filter(line -> !line.contains("\tSKIP: "))
                .map(TableRow::parse)
                .toList();
    }

    static TableRow of(String preset) throws IOException {
        return read().stream()
                .filter(row -> row.preset.equals(preset))
                .findFirst()
                .orElseThrow();
    }

    private static TableRow parse(String line) {
        String[] cells = line.split("\t");
        long together = cells[5].equals("-") ? 0 : Long.parseLong(cells[5]);
        return new TableRow(
                cells[0],
                cells[1],
                Long.parseLong(cells[2]),
                Long.parseLong(cells[3]),
                Integer.parseInt(cells[4]),
                together,
                cells[6]);
    }

    boolean isWide() {
        return Widening.in(preset) != null;
    }

    /** The share that model-checking.md states. */
    boolean runsInCi() {
        if (isWide()) {
            return states <= 3_000;
        }
        return states <= (Features.namedInPreset(preset).size() == 2 ? 20_000 : 5_000);
    }

    @Override
    public String toString() {
        return preset;
    }
}
