package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/**
 * Tables of the exhausted presets, from {@code model-checked.tsv}, which {@code explore --table} writes. A row starts
 * with the preset, its bounds and its number of states, and ends with "exhausted" if all were reached.
 */
final class CheckedSizes {
    private record Exhausted(Preset preset, String bounds, long states) {}

    private final List<Exhausted> exhausted = new ArrayList<>();

    CheckedSizes() {
        for (String line : Resource.text(CheckedSizes.class, "/spec-site/model-checked.tsv")
                .split("\n")) {
            if (line.endsWith("\texhausted")) {
                String[] fields = line.split("\t");
                Preset preset = Presets.get(fields[0]);
                String bounds = fields[1];
                long states = Long.parseLong(fields[2]);
                exhausted.add(new Exhausted(preset, bounds, states));
            }
        }
    }

    SpecTable bySubject() {
        SpecTable table = new SpecTable(
                "presets with",
                "presets",
                "states",
                "processes",
                "addresses",
                "frames",
                "swap slots",
                "pages in largest folio",
                "PTEs in contpte block");
        addRow(table, "swap", Preset::swapsOut);
        addRow(
                table,
                "swap and fork",
                preset -> preset.swapsOut() && preset.bounds().mms() > 1);
        addRow(table, "contpte", preset -> preset.bounds().cont() > 0);
        addRow(table, "tag storage", preset -> !preset.bounds().regions().isEmpty());
        addRow(table, "anything", _ -> true);
        return table;
    }

    SpecTable byPreset() {
        SpecTable table = new SpecTable("preset", "states", "bounds");
        exhausted.forEach(row -> table.add(row.preset().name(), number(row.states()), row.bounds()));
        return table;
    }

    private void addRow(SpecTable table, String subject, Predicate<Preset> hasSubject) {
        List<Exhausted> rows =
                exhausted.stream().filter(row -> hasSubject.test(row.preset())).toList();
        table.add(
                subject,
                number(rows.size()),
                number(rows.stream().mapToLong(Exhausted::states).sum()),
                range(rows, Bounds::mms),
                range(rows, Bounds::vas),
                range(rows, Bounds::pages),
                range(rows, Bounds::slots),
                range(rows, bounds -> 1 << bounds.order()),
                range(rows, Bounds::cont));
    }

    /** For example "1–3", "2" or "". The value 0 says that the feature is off, and is ignored. */
    private static String range(List<Exhausted> rows, ToIntFunction<Bounds> bound) {
        IntSummaryStatistics values = rows.stream()
                .map(row -> row.preset().bounds())
                .mapToInt(bound)
                .filter(value -> value > 0)
                .summaryStatistics();
        if (values.getCount() == 0) {
            return "";
        }
        return values.getMin() == values.getMax() ? number(values.getMin()) : values.getMin() + "–" + values.getMax();
    }

    private static String number(long value) {
        return String.format(Locale.ROOT, "%,d", value);
    }
}
