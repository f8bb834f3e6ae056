"""Edits a copy of Linux so that one build holds many bugs, each behind `seeded(N)`.

The boot parameter seeded_bug=LIST (such as 1,5-9) turns them on. Without it all are off.
"""
import re

LIMIT = 256

# Needs no header and takes no line, so it can start any C file and line numbers stay as they are.
DECLARATION = ('extern unsigned long seeded_bugs[]; static inline __attribute__((__always_inline__)) '
               'int seeded(int n) { return seeded_bugs[n / 64] >> n % 64 & 1; } ')

PARAMETER = f'''#include <linux/bitmap.h>
#include <linux/init.h>
#include <linux/panic.h>
DECLARE_BITMAP(seeded_bugs, {LIMIT} + 1);
static int __init parse_seeded_bugs(char *list)
{{
	/* Booting on would report the bugs as missed. */
	if (!list || bitmap_parselist(list, seeded_bugs, {LIMIT} + 1))
		panic("seeded_bug: found %s, expected numbers up to {LIMIT}, such as 1,5-9", list);
	return 0;
}}
early_param("seeded_bug", parse_seeded_bugs);
'''


def write(path, text):
    """Replaces the file, since it may be a hard link into another tree. The same text keeps its time, for make."""
    if not path.exists() or path.read_text() != text:
        path.unlink(missing_ok=True)
        path.write_text(text)


def declared(text):
    """The text of a C file, in which seeded(N) can now be called."""
    separator = '\n#line 1\n' if text.startswith('#') else ''  # A directive has to start its line.
    return text if DECLARATION in text else DECLARATION + separator + text


def add_parameter(tree):
    write(tree / 'mm/seeded.c', PARAMETER)
    makefile, line = tree / 'mm/Makefile', 'obj-y += seeded.o\n'
    write(makefile, makefile.read_text().replace(line, '') + line)


def find_function(text, name):
    """The match of the first definition in C or assembly, from the line with its name to its end, or None."""
    return re.search(rf'(?ms)^((\w[^\n]*)?(\b{name}\(|DEFINE\d\({name},)[^;{{]*\{{.*?^}}|SYM_FUNC_START\({name}\).*?SYM_FUNC_END)', text)
