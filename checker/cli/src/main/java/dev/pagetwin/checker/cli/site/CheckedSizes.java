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
 * Builds two tables for the specification's web site. They show on which sizes of the modelled machine every state has
 * been searched.
 *
 * <p>Each search ran on a <em>preset</em>: a named set of enabled features, such as {@code swap+fork}. A preset has
 * <em>bounds</em>, which are the numbers of its processes, addresses, frames and so on.
 *
 * <p>The data comes from {@code model-checked.tsv}, which {@code explore --table} writes. A row starts with the preset,
 * its bounds and the number of states. It ends with "exhausted" if the search reached every state.
 */
final class CheckedSizes {
    /** A search that has reached every state of its preset. */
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

    /**
     * A summary, with a row for each subject, such as swap. The row covers the presets that include the subject. It
     * counts them and their states, and gives the range of each bound.
     */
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
        // cont() is the number of PTEs in a contpte block, and regions() lists the regions of tag storage.
        addRow(table, "contpte", preset -> preset.bounds().cont() > 0);
        addRow(table, "tag storage", preset -> !preset.bounds().regions().isEmpty());
        addRow(table, "anything", _ -> true);
        return table;
    }

    /** The full list, with a row for each preset. */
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

    /**
     * The range of one bound over the rows, such as "1–3", or "2" if all agree. The value 0 says that the feature is
     * off, and is ignored. Returns an empty string if no value is left.
     */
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
