#!/usr/bin/env python3
"""Put mutants of TLB flushes, barriers and PTE accessors into a copy of Linux, each behind its switch, and list them.

They are drawn uniformly from the lines that ran. A flush or a barrier is dropped, and an accessor is replaced by one that
does not flush or is not atomic. Left out: the kernel's own mappings.
"""
import argparse
import random
import re
from pathlib import Path

import mutate
import switches

FILES = r'mm/(?!vmalloc|percpu|sparse)[\w-]+\.c|arch/arm64/(mm/(contpte|fault|hugetlbpage)\.c|include/asm/(pgtable|tlb|tlbflush)\.h)'
FLUSH = (r'(?!\w*kernel)(\w*flush_(\w+_)?tlb\w*|tlb_flush\w*|tlb_remove\w*_tlb_entr\w+|try_to_unmap_flush\w*|set_tlb_ubc_flush_pending'
         r'|arch_tlbbatch_(flush|add_pending)|__tlbi\w*|__tlb_adjust_range|dsb)\(')
WEAKER = {
    r'\bptep_clear_flush\((\w+), ': r'ptep_get_and_clear(\1->vm_mm, ',
    r'\bpmdp_huge_clear_flush\((\w+), ': r'pmdp_huge_get_and_clear(\1->vm_mm, ',
    r'\bpmdp_collapse_flush\((\w+), ': r'pmdp_huge_get_and_clear(\1->vm_mm, ',
    r'\bxchg_relaxed\(&(\w+\(\*\w+\)), ([^;]*?)\)(?=\);)': r'({ u64 was = READ_ONCE(\1); WRITE_ONCE(\1, \2); was; })',
    r'\bcmpxchg_relaxed\(&(\w+\(\*\w+\)),\s*([^,]*), ([^;]*)\)$': r'({ WRITE_ONCE(\1, \3); \2; })',
}


def candidates(file, text, lines):
    """Yield each site, what is done to it, and the code that replaces it."""
    for site in mutate.sites(file, text):
        code = text[site.start:site.end]
        if site.kind != mutate.DROPPED or site.line not in lines or re.search('kernel|local', site.function):
            continue
        if flush := re.match(FLUSH, code):
            yield site, f'{flush[1]} dropped', '(void)0'
        for pattern, weaker in WEAKER.items():
            if accessor := re.search(pattern, code + ';' * (not pattern.endswith('$'))):
                yield site, f'{accessor[0].split("(")[0]} weakened', accessor.re.sub(weaker, accessor.string).rstrip(';')


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('tree', type=Path)
    parser.add_argument('lcov', type=Path, help='line coverage, with paths relative to the tree')
    parser.add_argument('seed', type=int)
    parser.add_argument('count', type=int, nargs='?', default=40, choices=range(1, 64), metavar='count')
    options = parser.parse_args()
    lines = mutate.lines_run(options.lcov, FILES)
    texts = {file: (options.tree / file).read_text() for file in sorted(lines)}
    population = [one for file, text in texts.items() for one in candidates(file, text, lines[file])]
    drawn = list(enumerate(random.Random(options.seed).sample(population, len(population))[:options.count], 1))
    for number, (site, _, new) in sorted(drawn, key=lambda one: -one[1][0].start):
        text = texts[site.file]
        # Headers are mutated too, so the switch is declared where it is used.
        on = f'({{ extern unsigned long seeded_bugs[]; seeded_bugs[0] >> {number} & 1; }})'
        mutant = f'if ({on}) {{ {" ".join(new.split())}; }} else {text[site.start:site.end]}'
        texts[site.file] = text[:site.start] + mutant + text[site.end:]
    switches.add_parameter(options.tree)
    print(f'# {len(drawn)} of {len(population)}, seed {options.seed}')
    for number, (site, what, _) in drawn:
        switches.write(options.tree / site.file, texts[site.file])
        print(number, f'{site.file}:{site.line} {site.function}: {what}', sep='\t')


if __name__ == '__main__':
    main()
