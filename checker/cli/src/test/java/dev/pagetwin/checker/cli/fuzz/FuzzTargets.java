package dev.pagetwin.checker.cli.fuzz;

import java.util.List;
import java.util.stream.Collectors;

/** The fuzz targets: all code that reads untrusted input. */
final class FuzzTargets {
    static final List<FuzzTarget> ALL =
            List.of(new CexTarget(), new ReplayTarget(), new ShowTarget(), new WritersTarget());

    private FuzzTargets() {}

    static FuzzTarget named(String name) {
        return ALL.stream()
                .filter(target -> target.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("found target '" + name + "', expected one of "
                        + ALL.stream().map(FuzzTarget::name).collect(Collectors.joining(", "))));
    }
}
