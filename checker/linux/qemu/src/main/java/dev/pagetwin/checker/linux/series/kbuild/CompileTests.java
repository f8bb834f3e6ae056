package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Compiles single files of versions for which no kernel is built. The results are cached. */
record CompileTests(SeriesBuilds builds, Jobs jobs, BuildCache cache) {
    private static final Pattern INCLUDE = Pattern.compile("(?m)^#\\s*include\\s*[<\"]([^>\"]+)");

    /** The file that tests a header which no C file includes directly. This file reads most of mm's headers. */
    private static final String CENTRAL_FILE = "mm/memory.c";

    /** Returns the warnings that the patched kernel has and the base has not. */
    List<Warning> newWarnings(Build base, Build patched) throws IOException {
        List<Warning> before = new ArrayList<>(Warning.read(base.warnings()));
        List<Warning> after = Warning.read(patched.warnings());
        Set<String> sources = new TreeSet<>();
        Warning.added(before, after)
                .forEach(warning -> sources.add(warning.object().replaceFirst("o$", "c")));
        sources.retainAll(base.inputs());
        if (!sources.isEmpty()) {
            // The shortcuts of cached-headers may have hidden these warnings in the base.
            Path result = cache.result(Digest.of(base.directory().toString(), sources.toString()));
            builds.inScratch(() -> Files.exists(result), locked -> StateFiles.write(result, warningsOfBase(sources)));
            before.addAll(Warning.read(result));
        }
        return Warning.added(before, after);
    }

    /** Compiles some files of the base without the precompiled header, and returns their warnings. */
    private String warningsOfBase(Set<String> sources) throws IOException {
        Make make = builds.configure(builds.job(jobs.series().base()), sources).make();
        try {
            make.compileOnly(sources);
        } catch (CompileError hiddenByTheShortcuts) {
            // The compiler has still given its warnings.
        }
        List<String> objects =
                sources.stream().map(path -> path.replaceFirst("c$", "o")).toList();
        return String.join("\n", new BuildRecords(make.workspace()).warnings(objects));
    }

    /** Runs the compiler's front end after each patch but the last. */
    List<MiddlePatch> middlePatches(Build base, Build patched) throws IOException {
        List<Series.Patch> patches = jobs.series().patches();
        List<Set<String>> sources = new ArrayList<>();
        List<Path> results = new ArrayList<>();
        Map<String, String> includers = patches.size() > 1 ? includers(patched) : Map.of();
        // The Makefiles of the earlier patches have run on the same objects, so these are part of the key.
        String key = Digest.of(base.directory().toString(), patched.directory().toString());
        for (int i = 0; i < patches.size() - 1; i++) {
            sources.add(sources(i, includers));
            boolean covered = isCoveredByLastBuild(i, sources.get(i), includers);
            key = Digest.of(
                    key, patches.get(i).after().toString(), sources.get(i).toString(), String.valueOf(covered));
            results.add(cache.result(key));
            if (covered) {
                StateFiles.write(
                        results.get(i), new MiddlePatch(i + 1, MiddlePatch.Status.COMPILES, 0, List.of()).text());
            }
        }
        builds.inScratch(() -> results.stream().allMatch(Files::exists), locked -> {
            for (int i = 0; i < results.size(); i++) {
                if (!Files.exists(results.get(i))) {
                    StateFiles.write(results.get(i), test(i, sources.get(i)).text());
                }
            }
        });
        List<MiddlePatch> tested = new ArrayList<>();
        for (Path result : results) {
            tested.add(MiddlePatch.parse(tested.size() + 1, StateFiles.read(result)));
        }
        return tested;
    }

    /**
     * The files to compile after a patch. The whole series builds, so what a header or Makefile breaks, a later patch
     * repairs: in a C file that it changes, or in a header.
     */
    private Set<String> sources(int index, Map<String, String> includers) throws IOException {
        Series series = jobs.series();
        Overlay version = series.patches().get(index).after();
        Overlay previous =
                index == 0 ? series.base() : series.patches().get(index - 1).after();
        Set<String> paths = jobs.changed(previous, version);
        for (String path : List.copyOf(paths)) {
            if (!Jobs.isSource(path)) {
                paths.addAll(laterFilesConcerned(path, previous, version));
            }
        }
        Set<String> sources = new TreeSet<>();
        for (String path : paths) {
            if (path.endsWith(".h")) {
                sources.add(includers.getOrDefault(path.replaceFirst(".*include/", ""), CENTRAL_FILE));
            } else if (Jobs.isSource(path)) {
                sources.add(path.endsWith(".c") ? includers.getOrDefault(path, path) : path);
            }
        }
        return sources;
    }

    /** The files that later patches change, and that this edit of a header or build file may break. */
    private Set<String> laterFilesConcerned(String edited, Overlay previous, Overlay version) throws IOException {
        Set<String> later = jobs.changed(version, jobs.series().patched());
        if (!edited.endsWith(".h")) {
            return later;
        }
        HeaderEdit edit = HeaderEdit.of(edited, text(previous, edited), text(version, edited));
        Set<String> concerned = new TreeSet<>();
        for (String path : later) {
            if (edit.concerns(text(version, path))) {
                concerned.add(path);
            }
        }
        return concerned;
    }

    private String text(Overlay version, String path) throws IOException {
        return Snapshot.read(jobs.tree(), version, path).text();
    }

    /**
     * Whether later patches leave these files, and all that they may read, as they are. The patched kernel has then
     * tested them.
     */
    private boolean isCoveredByLastBuild(int index, Set<String> sources, Map<String, String> includers)
            throws IOException {
        Series series = jobs.series();
        return jobs.changed(series.patches().get(index).after(), series.patched()).stream()
                .allMatch(path -> Jobs.isOnlyCompiled(path) && !sources.contains(path) && !includers.containsKey(path));
    }

    /** Maps each included name, and its path beside the includer, to a C file of the kernel that includes it. */
    private Map<String, String> includers(Build patched) throws IOException {
        Map<String, String> includers = new HashMap<>();
        for (String path : new TreeSet<>(patched.inputs())) {
            if (path.endsWith(".c")) {
                Matcher include = INCLUDE.matcher(text(jobs.series().patched(), path));
                while (include.find()) {
                    String name = String.valueOf(include.group(1));
                    includers.put(name, path);
                    includers.put(path.substring(0, path.lastIndexOf('/') + 1) + name, path);
                }
            }
        }
        return includers;
    }

    private MiddlePatch test(int index, Set<String> sources) throws IOException {
        List<Series.Patch> patches = jobs.series().patches();
        int number = index + 1;
        try {
            SeriesBuilds.Configured version =
                    builds.configure(builds.job(patches.get(index).after()), sources);
            boolean sameRules =
                    version.sameRules() && version.edited().stream().allMatch(path -> path.matches(".*\\.[chS]"));
            int files = version.make().parse(sameRules, "compiling patch " + number + " of " + patches.size());
            return new MiddlePatch(number, MiddlePatch.Status.COMPILES, files, List.of());
        } catch (CompileError e) {
            return new MiddlePatch(number, MiddlePatch.Status.BROKEN, 0, e.output());
        } catch (BadInput e) {
            return new MiddlePatch(number, MiddlePatch.Status.UNTESTED, 0, e.lines());
        }
    }
}
