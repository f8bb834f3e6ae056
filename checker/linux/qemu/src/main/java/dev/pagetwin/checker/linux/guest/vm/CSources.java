package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.common.host.Resource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** The sources of pagetwin's own C programs, which are packed into this module's jar as resources. */
public enum CSources {
    /** The init process of a QEMU guest, which makes the system calls of a test. */
    EXECUTOR("executor"),
    /** The QEMU plugin, which watches the guest's kernel. */
    PLUGIN("plugin");

    public static final String PROTOCOL_HEADER = "protocol.h";

    private static final Pattern LOCAL_INCLUDE = Pattern.compile("(?m)^#include \"(.+)\"\n");

    private final String program;

    CSources(String program) {
        this.program = program;
    }

    public String program() {
        return program;
    }

    public String text(String file) {
        return file.equals(PROTOCOL_HEADER) ? ProtocolHeader.text() : Resource.text(CSources.class, resource(file));
    }

    /** A file without its local includes and its include guard, for pasting into a single C file. */
    public String body(String file) {
        return LOCAL_INCLUDE
                .matcher(text(file))
                .replaceAll("")
                .replace("#pragma once\n", "")
                .replace("\n\n\n", "\n\n");
    }

    /** The file and its transitive includes, each after its own includes. */
    public List<String> withIncludes(String file) {
        List<String> ordered = new ArrayList<>();
        addAfterIncludes(file, new HashSet<>(), ordered);
        return ordered;
    }

    /** Follows the includes of the main file. For each header {@code x.h}, adds {@code x.c} too if it exists. */
    public SortedMap<String, String> files() {
        SortedMap<String, String> files = new TreeMap<>();
        addTranslationUnit(program + ".c", files);
        return files;
    }

    List<String> includes(String file) {
        return LOCAL_INCLUDE
                .matcher(text(file))
                .results()
                .map(include -> String.valueOf(include.group(1)))
                .toList();
    }

    private void addAfterIncludes(String file, Set<String> visited, List<String> ordered) {
        if (visited.add(file)) {
            for (String header : includes(file)) {
                addAfterIncludes(header, visited, ordered);
            }
            ordered.add(file);
        }
    }

    private void addTranslationUnit(String source, Map<String, String> files) {
        if (files.containsKey(source) || CSources.class.getResource(resource(source)) == null) {
            return;
        }
        files.put(source, text(source));
        for (String file : withIncludes(source)) {
            files.put(file, text(file));
            addTranslationUnit(file.replace(".h", ".c"), files);
        }
    }

    private String resource(String file) {
        return "/" + program + "/" + file;
    }
}
