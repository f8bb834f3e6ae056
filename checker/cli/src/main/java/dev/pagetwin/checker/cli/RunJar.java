package dev.pagetwin.checker.cli;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Enumeration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;

/**
 * Merges the build's jars into the launcher's jar. It is uncompressed and unsigned, because signatures slow start-up
 * and prevent class data sharing.
 */
final class RunJar {
    private final Map<String, byte[]> files = new LinkedHashMap<>();

    private RunJar() {}

    /** Arguments: the output jar, its main class, then the input jars, whose Class-Path entries are included too. */
    public static void main(String[] args) throws IOException {
        RunJar jar = new RunJar();
        List<Path> all = new ArrayList<>();
        Attributes own = new Attributes();
        for (int i = 2; i < args.length; i++) {
            all.add(Path.of(args[i]));
            try (JarFile opened = new JarFile(args[i])) {
                Manifest manifest = opened.getManifest();
                own = manifest == null ? own : manifest.getMainAttributes();
                String named = own.getValue(Attributes.Name.CLASS_PATH);
                for (String path : named == null ? new String[0] : named.split(" ")) {
                    all.add(Path.of(path));
                }
            }
        }
        for (Path path : all.stream().distinct().filter(Files::isRegularFile).toList()) {
            jar.add(path);
        }
        jar.write(Path.of(args[0]), args[1], String.valueOf(own.getValue(Attributes.Name.IMPLEMENTATION_VERSION)));
    }

    private void add(Path path) throws IOException {
        try (JarFile jar = new JarFile(path.toFile(), false)) {
            for (Enumeration<JarEntry> entries = jar.entries(); entries.hasMoreElements(); ) {
                JarEntry entry = entries.nextElement();
                String name = entry.getName();
                boolean service = name.startsWith("META-INF/services/");
                if (entry.isDirectory()
                        || name.matches("META-INF/([^/]+\\.(MF|SF|RSA|DSA|EC)|maven/.*)|.*module-info.class")) {
                    continue;
                }
                try (InputStream in = jar.getInputStream(entry)) {
                    byte[] bytes = in == null ? new byte[0] : in.readAllBytes();
                    files.merge(name, bytes, (first, second) -> service ? joined(first, second) : first);
                }
            }
        }
    }

    private static byte[] joined(byte[] first, byte[] second) {
        ByteArrayOutputStream both = new ByteArrayOutputStream();
        both.writeBytes(first);
        both.write('\n');
        both.writeBytes(second);
        return both.toByteArray();
    }

    private void write(Path target, String mainClass, String version) throws IOException {
        Manifest manifest = new Manifest();
        Attributes about = manifest.getMainAttributes();
        about.put(Attributes.Name.MANIFEST_VERSION, "1.0");
        about.put(Attributes.Name.MAIN_CLASS, mainClass);
        about.put(Attributes.Name.MULTI_RELEASE, "true");
        about.put(Attributes.Name.IMPLEMENTATION_VERSION, version);
        about.put(new Attributes.Name("Enable-Native-Access"), "ALL-UNNAMED");
        try (OutputStream out = Files.newOutputStream(target);
                JarOutputStream jar = new JarOutputStream(out, manifest)) {
            jar.setMethod(ZipEntry.STORED);
            for (Map.Entry<String, byte[]> file : files.entrySet()) {
                CRC32 sum = new CRC32();
                sum.update(file.getValue());
                ZipEntry entry = new ZipEntry(file.getKey());
                entry.setSize(file.getValue().length);
                entry.setCrc(sum.getValue());
                jar.putNextEntry(entry);
                jar.write(file.getValue());
            }
        }
    }
}
