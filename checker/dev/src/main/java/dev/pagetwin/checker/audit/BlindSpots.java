package dev.pagetwin.checker.audit;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import dev.pagetwin.checker.report.Colours;
import dev.pagetwin.checker.report.Json;
import dev.pagetwin.checker.report.Table;
import dev.pagetwin.checker.search.Assumptions;
import dev.pagetwin.checker.search.CoveragePoints;
import dev.pagetwin.checker.search.CoveragePoints.Group;
import dev.pagetwin.checker.search.pair.CoverageModel;
import dev.pagetwin.checker.text.Phrases;
import dev.pagetwin.checker.text.Wrap;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Coverage of random testing, compared with exhaustive search.
 *
 * @param presets number of model configurations tested at random
 * @param steps total random steps
 * @param random coverage points hit by those steps
 * @param targets whether coverage targets apply: all presets ran, with at least the default step count
 * @param explored results of exhaustive search, per preset; empty if not requested
 */
public record BlindSpots(
        int presets,
        long steps,
        long seed,
        CoveragePoints random,
        boolean targets,
        List<CoverageModel.Reachable> explored) {
    /** The total step count that the coverage targets assume. */
    public static final long USUAL_STEPS = 2_000_000;

    /** The percentage of exhaustive coverage that random testing must reach. */
    private static final int SHARE = 90;

    private static final int WIDEST_SHARE = 100;

    /** The number of coverage points in a group that random testing must hit in {@link #USUAL_STEPS} steps. */
    public static int target(Group group) {
        return switch (group) {
            case REJECTIONS -> 515;
            case RACES -> 1_700;
            case PAIRS -> 3_500;
        };
    }

    /** The number of coverage points in a group that random testing hit. */
    public int met(Group group) {
        return (int) CoveragePoints.open(group).stream().filter(random::has).count();
    }

    /** Coverage of the exhaustive search, or null if it did not run. */
    private @Nullable CoveragePoints known() {
        if (explored.isEmpty()) {
            return null;
        }
        CoveragePoints known = new CoveragePoints();
        explored.forEach(one -> known.add(one.spots()));
        return known;
    }

    /** The number of coverage points in a group that exhaustive search hit; 0 if it did not run. */
    public int known(Group group) {
        CoveragePoints known = known();
        return known == null
                ? 0
                : (int) CoveragePoints.open(group).stream().filter(known::has).count();
    }

    /** Names the coverage points that only exhaustive search hit. */
    public List<String> blind(Group group) {
        CoveragePoints known = known();
        return known == null
                ? List.of()
                : CoveragePoints.open(group).stream()
                        .filter(spot -> known.has(spot) && !random.has(spot))
                        .map(CoveragePoints::name)
                        .toList();
    }

    /** Names the points that neither search hit and that are not known to be unreachable. Excludes operation pairs. */
    public List<String> never(Group group) {
        CoveragePoints known = known();
        return group == Group.PAIRS
                ? List.of()
                : CoveragePoints.open(group).stream()
                        .filter(spot -> !random.has(spot) && (known == null || !known.has(spot)))
                        .map(CoveragePoints::name)
                        .toList();
    }

    /** Names the points that were hit although listed as unreachable; should be empty. */
    public List<String> inSpite() {
        CoveragePoints known = known();
        List<String> wrong = new ArrayList<>();
        for (int spot = 0; spot < CoveragePoints.ALL; spot++) {
            if (!CoveragePoints.isOpen(spot) && (random.has(spot) || (known != null && known.has(spot)))) {
                wrong.add(CoveragePoints.name(spot));
            }
        }
        return wrong;
    }

    /** Describes each missed coverage target. */
    public List<String> missed() {
        List<String> missed = new ArrayList<>();
        for (Group group : Group.values()) {
            if (targets && met(group) < target(group)) {
                missed.add(group.words() + ": " + number(met(group)) + " of " + number(target(group)));
            }
            if (targets && known(group) * SHARE > (known(group) - blind(group).size()) * WIDEST_SHARE) {
                missed.add(group.words() + ": " + share(group) + " of what the exhaustive search reaches, not " + SHARE
                        + "%");
            }
        }
        inSpite().forEach(name -> missed.add(name + " should be impossible"));
        return missed;
    }

    private String share(Group group) {
        int known = known(group);
        return known == 0
                ? "-"
                : String.format(
                        Locale.ROOT, "%.1f%%", 100.0 * (known - blind(group).size()) / known);
    }

    private static String number(long n) {
        return String.format(Locale.ROOT, "%,d", n);
    }

    /** The text report: coverage tables and the names of uncovered points. */
    public List<String> lines(Colours paint) {
        List<String> lines = new ArrayList<>();
        lines.add("random: " + number(steps) + " steps in " + Phrases.count(presets, "preset") + ", seed " + seed);
        if (!explored.isEmpty()) {
            long states =
                    explored.stream().mapToLong(CoverageModel.Reachable::states).sum();
            long whole =
                    explored.stream().filter(CoverageModel.Reachable::exhausted).count();
            lines.add("exhaustive: " + number(states) + " states in " + Phrases.count(explored.size(), "preset") + ", "
                    + whole + " of them exhausted; a pair is two consecutive steps");
        }
        lines.add("");
        Table table = new Table("", ">possible", ">random", ">target", ">exhaustive", ">of these at random");
        for (Group group : Group.values()) {
            String possible = group == Group.PAIRS
                    ? "unknown"
                    : number(CoveragePoints.open(group).size());
            table.row(
                    group.words(),
                    possible,
                    met(group),
                    targets ? number(target(group)) : "-",
                    explored.isEmpty() ? "-" : number(known(group)),
                    share(group));
        }
        lines.addAll(table.lines(paint));
        for (Group group : Group.values()) {
            named("Reached by the exhaustive search, never at random: ", group, blind(group), lines, paint);
        }
        for (Group group : Group.values()) {
            named("Reached by neither search: ", group, never(group), lines, paint);
        }
        lines.add("");
        lines.add(paint.strong("Combinations of three kernel paths"));
        lines.addAll(Wrap.words("  ", PathTriples.of(Presets.ALL).sentence(random.paths())));
        lines.add("");
        lines.add(paint.strong("Generator assumptions and their exceptions"));
        Assumptions.ALL.forEach(one -> lines.addAll(Wrap.words("  ", one.what() + " But " + one.lifted())));
        return lines;
    }

    private static void named(String what, Group group, List<String> names, List<String> lines, Colours paint) {
        if (!names.isEmpty()) {
            lines.add("");
            lines.add(paint.strong(what + group.words()));
            lines.addAll(Wrap.words("  ", String.join(", ", names)));
        }
    }

    /** The one-line result. */
    public String sentence() {
        List<String> missed = missed();
        if (!missed.isEmpty()) {
            return "INCONCLUSIVE: " + String.join("; ", missed);
        }
        List<String> met = Arrays.stream(Group.values())
                .map(group -> number(met(group)) + " " + word(group))
                .toList();
        long more = Arrays.stream(Group.values())
                .mapToLong(group -> blind(group).size())
                .sum();
        String blind =
                explored.isEmpty() ? "" : "; the exhaustive search reaches " + number(more) + " that it does not";
        return "PASS: the random search reaches " + String.join(", ", met) + blind
                + (targets ? "" : "; coverage targets not checked");
    }

    private static String word(Group group) {
        return group.name().toLowerCase(Locale.ROOT);
    }

    /** The report as JSON. */
    public JsonObject json() {
        JsonObject json = new JsonObject();
        json.addProperty("verdict", missed().isEmpty() ? "pass" : "inconclusive");
        json.addProperty("presets", presets);
        json.addProperty("steps", steps);
        json.addProperty("seed", seed);
        json.add("explored", Json.array(explored, BlindSpots::json));
        json.add("groups", Json.array(Arrays.asList(Group.values()), this::json));
        json.add("paths", PathTriples.of(Presets.ALL).json(random.paths()));
        json.add("missed", Json.strings(missed()));
        json.add("assumptions", Json.array(Assumptions.ALL, BlindSpots::json));
        return json;
    }

    private static JsonElement json(CoverageModel.Reachable met) {
        JsonObject json = new JsonObject();
        json.addProperty("preset", met.preset().name());
        json.addProperty("states", met.states());
        json.addProperty("exhausted", met.exhausted());
        return json;
    }

    private JsonElement json(Group group) {
        JsonObject json = new JsonObject();
        json.addProperty("name", word(group));
        if (group == Group.PAIRS) {
            json.add("possible", JsonNull.INSTANCE);
        } else {
            json.addProperty("possible", CoveragePoints.open(group).size());
        }
        json.addProperty("random", met(group));
        json.addProperty("target", target(group));
        json.addProperty("exhaustive", known(group));
        json.add("blind", Json.strings(blind(group)));
        json.add("never", Json.strings(never(group)));
        json.add(
                "counts",
                Json.array(
                        CoveragePoints.open(group).stream().filter(random::has).toList(), this::json));
        return json;
    }

    private JsonElement json(int spot) {
        JsonObject json = new JsonObject();
        json.addProperty("name", CoveragePoints.name(spot));
        json.addProperty("count", random.met(spot));
        return json;
    }

    private static JsonElement json(Assumptions.Assumption one) {
        JsonObject json = new JsonObject();
        json.addProperty("what", one.what());
        json.addProperty("lifted", one.lifted());
        return json;
    }
}
