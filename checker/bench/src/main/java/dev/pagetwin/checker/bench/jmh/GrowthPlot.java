package dev.pagetwin.checker.bench.jmh;

import dev.pagetwin.checker.model.html.Plots;
import java.util.List;
import java.util.Map;

/** Plots time against memory size, in the style of the HTML reports. */
public final class GrowthPlot {
    private GrowthPlot() {}

    /** Returns a standalone SVG of milliseconds against GiB. */
    public static String svg(Map<String, List<double[]>> curves) {
        String style = "<style>text{font:11px sans-serif}.dim{fill:#666}.axis{stroke:#888}"
                + ".line{fill:none;stroke:#2a6;stroke-width:2}</style>";
        String drawn = Plots.curves("Time over memory", "GiB of memory", "ms", curves);
        int inside = drawn.indexOf('>') + 1;
        return drawn.substring(0, inside) + style + drawn.substring(inside) + "\n";
    }
}
