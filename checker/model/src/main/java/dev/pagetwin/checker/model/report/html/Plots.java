package dev.pagetwin.checker.model.report.html;

import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.ToDoubleFunction;

/** Draws the charts of the HTML reports as SVG text. A chart's {@code label} describes it to screen readers. */
public final class Plots {
    // The CSS classes of bars and texts, which page.css defines.
    private static final String FILLED_BAR = "bar-a";
    private static final String OUTLINED_BAR = "bar-b";
    private static final String NORMAL_TEXT = "";
    private static final String DIM_TEXT = "dim";

    // All sizes are in pixels.

    private static final double ROW_HEIGHT = 16;
    private static final double BAR_HEIGHT = 11;
    private static final double NAMES_WIDTH = 230;
    private static final double LONGEST_BAR = 560;
    private static final double VALUE_WIDTH = 90;
    private static final double PAIR_OF_VALUES_WIDTH = 110;

    private static final double CELL_SIZE = 15;
    private static final double GRID_LEFT = 190;
    private static final double GRID_TOP = 20;

    private static final double CHART_WIDTH = 760;
    private static final double CHART_HEIGHT = 220;
    private static final double CHART_LEFT = 70;
    private static final double CHART_RIGHT = 150;
    private static final double CHART_TOP = 16;
    private static final double CHART_BOTTOM = 34;

    /** Text is placed by its baseline, which lies this far below the top of its row. */
    private static final int TEXT_HEIGHT = 11;

    private static final double NAME_GAP = 6;

    private static final double VALUE_GAP = 5;

    private static final double PADDING = 2;

    private static final double TITLE_GAP = 4;

    private static final double AXIS_LINE_SPACING = 14;

    private static final int COLUMNS_PER_NUMBER = 5;

    /** With more curves than this, their names would cover each other. */
    private static final int MAX_NAMED_CURVES = 12;

    private Plots() {}

    /** The {@code sign} keeps the meaning from depending on colour alone. */
    record Cell(String cssClass, String sign, String tooltip) {
        static Cell hit(String tooltip) {
            return new Cell("hit", "", tooltip);
        }

        static Cell missed(String tooltip) {
            return new Cell("miss", "!", tooltip);
        }

        static Cell impossible(String tooltip) {
            return new Cell("never", "-", tooltip);
        }
    }

    record BeforeAndAfter(long before, long after) {}

    /** On a log scale. Zero is labelled "never". */
    static String barChart(String label, Map<String, Long> values) {
        Svg svg = new Svg(NAMES_WIDTH + LONGEST_BAR + VALUE_WIDTH, heightOfRows(values.size()), label);
        long highest = values.values().stream().mapToLong(Long::longValue).max().orElse(1);
        double logOfHighest = logScale(highest);
        double top = PADDING;
        for (Map.Entry<String, Long> row : values.entrySet()) {
            long value = row.getValue();
            double width = logOfHighest == 0 ? 0 : LONGEST_BAR * logScale(value) / logOfHighest;
            drawRowName(svg, top, row.getKey());
            drawBar(svg, FILLED_BAR, top, width, row.getKey() + ": " + withCommas(value));
            if (value == 0) {
                drawValue(svg, NORMAL_TEXT, top, width, "never");
            } else {
                drawValue(svg, DIM_TEXT, top, width, withCommas(value));
            }
            top += ROW_HEIGHT;
        }
        return svg.finish();
    }

    /** On a log scale: an outline for the value before, and a filled bar for the value after. */
    static String beforeAndAfterChart(String label, Map<String, BeforeAndAfter> values) {
        long highest = values.values().stream()
                .mapToLong(pair -> Math.max(pair.before(), pair.after()))
                .max()
                .orElse(1);
        double pixelsPerDecade = LONGEST_BAR / logScale(Math.max(1, highest));
        Svg svg = new Svg(NAMES_WIDTH + LONGEST_BAR + PAIR_OF_VALUES_WIDTH, heightOfRows(values.size()), label);
        double top = PADDING;
        for (Map.Entry<String, BeforeAndAfter> row : values.entrySet()) {
            String name = row.getKey();
            BeforeAndAfter pair = row.getValue();
            double outlineWidth = pixelsPerDecade * logScale(pair.before());
            double filledWidth = pixelsPerDecade * logScale(pair.after());
            drawRowName(svg, top, name);
            drawBar(svg, FILLED_BAR, top, filledWidth, name + ": " + withCommas(pair.after()));
            drawBar(svg, OUTLINED_BAR, top, outlineWidth, /* tooltip= */ "");
            String valueText = withCommas(pair.before()) + " → " + withCommas(pair.after());
            drawValue(svg, DIM_TEXT, top, Math.max(outlineWidth, filledWidth), valueText);
            top += ROW_HEIGHT;
        }
        return svg.finish();
    }

    private static void drawRowName(Svg svg, double rowTop, String name) {
        svg.text(NORMAL_TEXT, NAMES_WIDTH - NAME_GAP, rowTop + TEXT_HEIGHT, Svg.ENDS_AT_X, name);
    }

    private static void drawBar(Svg svg, String cssClass, double rowTop, double width, String tooltip) {
        svg.rect(cssClass, NAMES_WIDTH, rowTop + PADDING, width, BAR_HEIGHT, tooltip);
    }

    private static void drawValue(Svg svg, String cssClass, double rowTop, double barWidth, String value) {
        svg.text(cssClass, NAMES_WIDTH + barWidth + VALUE_GAP, rowTop + TEXT_HEIGHT, Svg.STARTS_AT_X, value);
    }

    /** Adding 1 gives the value 0 a bar of length 0. */
    private static double logScale(long value) {
        return Math.log10(value + 1);
    }

    private static double heightOfRows(int rows) {
        return ROW_HEIGHT * Math.max(1, rows) + 2 * PADDING;
    }

    static String grid(String label, List<String> rowNames, int columns, List<List<Cell>> cells) {
        double width = GRID_LEFT + CELL_SIZE * columns + 2 * PADDING;
        double height = GRID_TOP + CELL_SIZE * rowNames.size() + 2 * PADDING;
        Svg svg = new Svg(width, height, label);
        for (int row = 0; row < rowNames.size(); row++) {
            double y = GRID_TOP + CELL_SIZE * row;
            svg.text(NORMAL_TEXT, GRID_LEFT - NAME_GAP, y + TEXT_HEIGHT, Svg.ENDS_AT_X, rowNames.get(row));
            for (int column = 0; column < columns; column++) {
                Cell cell = cells.get(row).get(column);
                double x = GRID_LEFT + CELL_SIZE * column;
                // One pixel stays empty on each side.
                svg.rect(cell.cssClass(), x + 1, y + 1, CELL_SIZE - 2, CELL_SIZE - 2, cell.tooltip());
                if (!cell.sign().isEmpty()) {
                    svg.text(NORMAL_TEXT, x + CELL_SIZE / 2, y + TEXT_HEIGHT, Svg.CENTRED_AT_X, cell.sign());
                }
            }
        }
        for (int number = COLUMNS_PER_NUMBER; number <= columns; number += COLUMNS_PER_NUMBER) {
            double centre = GRID_LEFT + CELL_SIZE * (number - 1) + CELL_SIZE / 2;
            svg.text(DIM_TEXT, centre, GRID_TOP - NAME_GAP, Svg.CENTRED_AT_X, String.valueOf(number));
        }
        return svg.finish();
    }

    public static String lineChart(String label, String xTitle, String yTitle, Map<String, List<Point>> curves) {
        double maxX = maximum(curves, Point::x);
        double maxY = maximum(curves, Point::y);
        Svg svg = new Svg(CHART_LEFT + CHART_WIDTH + CHART_RIGHT, CHART_TOP + CHART_HEIGHT + CHART_BOTTOM, label);
        drawAxes(svg, xTitle, yTitle, maxX, maxY);
        Set<Long> usedTextRows = new HashSet<>();
        curves.forEach((name, points) -> {
            // In SVG, y grows downwards.
            List<Point> pixels = points.stream()
                    .map(point -> new Point(
                            CHART_LEFT + CHART_WIDTH * point.x() / maxX,
                            CHART_TOP + CHART_HEIGHT - CHART_HEIGHT * point.y() / maxY))
                    .toList();
            svg.polyline("line", pixels);
            if (!pixels.isEmpty() && curves.size() <= MAX_NAMED_CURVES) {
                drawCurveName(svg, name, pixels.getLast(), usedTextRows);
            }
        });
        return svg.finish();
    }

    private static void drawAxes(Svg svg, String xTitle, String yTitle, double maxX, double maxY) {
        double bottom = CHART_TOP + CHART_HEIGHT;
        double right = CHART_LEFT + CHART_WIDTH;
        svg.line("axis", CHART_LEFT, CHART_TOP, CHART_LEFT, bottom);
        svg.line("axis", CHART_LEFT, bottom, right, bottom);

        double baselineOfMaxY = CHART_TOP + 8; // so that the digits end at the top of the axis
        svg.text(DIM_TEXT, CHART_LEFT - NAME_GAP, baselineOfMaxY, Svg.ENDS_AT_X, withCommas(Math.round(maxY)));
        svg.text(DIM_TEXT, CHART_LEFT - NAME_GAP, bottom, Svg.ENDS_AT_X, "0");
        svg.text(DIM_TEXT, CHART_LEFT + TITLE_GAP, CHART_TOP - TITLE_GAP, Svg.STARTS_AT_X, yTitle);

        svg.text(DIM_TEXT, right, bottom + AXIS_LINE_SPACING, Svg.ENDS_AT_X, Svg.number(maxX));
        svg.text(DIM_TEXT, CHART_LEFT, bottom + AXIS_LINE_SPACING, Svg.CENTRED_AT_X, "0");
        svg.text(DIM_TEXT, CHART_LEFT + CHART_WIDTH / 2, bottom + 2 * AXIS_LINE_SPACING, Svg.CENTRED_AT_X, xTitle);
    }

    /** Moves the name up to a free row, to keep names from covering each other. */
    private static void drawCurveName(Svg svg, String name, Point end, Set<Long> usedTextRows) {
        long y = Math.round(end.y());
        while (usedTextRows.contains(y / TEXT_HEIGHT)) {
            y -= TEXT_HEIGHT;
        }
        usedTextRows.add(y / TEXT_HEIGHT);
        long baseline = y + 3; // so that the middle of the letters lies at y
        svg.text(NORMAL_TEXT, end.x() + TITLE_GAP, baseline, Svg.STARTS_AT_X, name);
    }

    /** Returns 1 instead of 0, because callers divide by the result. */
    private static double maximum(Map<String, List<Point>> curves, ToDoubleFunction<Point> coordinate) {
        double max = curves.values().stream()
                .flatMap(List::stream)
                .mapToDouble(coordinate)
                .max()
                .orElse(0);
        return max == 0 ? 1 : max;
    }

    static String withCommas(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }
}
