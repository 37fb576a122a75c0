# Reads and edits the TOML in $text. A KEY has spaces between its parts. It fails with the reason if it cannot.
#   toml get KEY: prints the value, without quotes.  toml set KEY VALUE: prints the changed text.  toml list: prints all keys and tables.
toml() {
    printf '%s\n' "$text" | MODE="$1" KEY="${2:-}" VALUE="${3:-}" FILE="$config" LC_ALL=C awk '
        function stop(why) { print "peili: cannot edit " ENVIRON["FILE"] ": " why "; nothing was changed" >"/dev/stderr"; exit 1 }
        function unreadable(  lines) { stop("line " split(substr(text, 1, at - 1) " ", lines, "\n") " is not valid TOML") }
        function here() { return substr(text, at, 1) }
        function take(pattern) { if (!match(substr(text, at), pattern)) return 0; at += RLENGTH; return 1 }
        function blanks() { take("^[ \t]+") }
        function gaps() { while (take("^[ \t\r\n,]+") || take("^#[^\n]*")) continue }
        function join(table, name) { return table == "" ? name : table " " name }
        function above(table) { return table == "" || index(key, table " ") == 1 }
        function string(  quote, end) {
            quote = here()
            if (quote != "\"" && quote != "\047") return 0
            end = substr(text, at, 3) == quote quote quote ? quote quote quote : quote
            for (at += length(end); substr(text, at, length(end)) != end; at += quote == "\"" && here() == "\\" ? 2 : 1)
                if (at > length(text)) unreadable()
            while (here() == quote) at++
            return 1
        }
        function name(  path, start) {
            do {
                blanks(); start = at
                if (string()) path = join(path, substr(text, start + 1, at - start - 2))
                else if (take("^[-A-Za-z0-9_]+")) path = join(path, substr(text, start, at - start))
                else unreadable()
                blanks()
            } while (take("^[.]"))
            return path
        }
        # Remembers the deepest table that can take the key, and where.
        function offer(table, place, kind) {
            if (length(table) >= length(home)) { home = table; home_at = place; home_kind = kind }
        }
        function pair(table,  path, start, parts) {
            path = join(table, name())
            if (!take("^=[ \t]*")) unreadable()
            if (mode == "list") print path
            split(substr(path, length(table) + 1), parts, " ")
            if (table == section && above(join(table, parts[1]))) offer(table, section_at, "line")
            start = at
            if (path != key && above(path) && here() != "{") stop(path " is not a table")
            value(path)
            if (path == key) { from = start; to = at }
        }
        function value(path) {
            if (take("^[{]")) {
                if (above(path)) offer(path, at, "braces")
                for (gaps(); !take("^[}]"); gaps()) pair(path)
            } else if (take("^[[]")) {
                for (gaps(); !take("^[]]"); gaps()) value(path " []")
            } else if (!string() && !take("^[-+:.A-Za-z0-9_]+( [0-9][-+:.0-9Zz]*)?")) unreadable()
        }
        function dotted(path,  parts, count, i, result) {
            count = split(path, parts, " ")
            for (i = 1; i <= count; i++) result = result (i > 1 ? "." : "") (index(parts[i], ".") ? "\"" parts[i] "\"" : parts[i])
            return result
        }
        function put(start, end, new) { printf "%s%s%s", substr(text, 1, start - 1), new, substr(text, end) }
        { text = text $0 "\n" }
        END {
            mode = ENVIRON["MODE"]; key = ENVIRON["KEY"]; at = section_at = 1; section = ""
            parent = key; sub(/ ?[^ ]*$/, "", parent)
            for (gaps(); at <= length(text); gaps()) {
                if (!take("^[[][[]?")) { pair(section); continue }
                is_array = RLENGTH == 2
                section = name()
                if (!take("^[]][]]?[^\n]*\n")) unreadable()
                if (section == key || (is_array && above(section))) stop(section " has an unexpected type")
                if (mode == "list") print section
                section_at = at
                if (section == parent) offer(section, at, "line")
            }
            if (mode == "get" && from) { found = substr(text, from, to - from); gsub("^[\"\047]+|[\"\047]+$", "", found); print found }
            if (mode != "set") exit
            entry = dotted(substr(key, length(home) + 1)) " = " ENVIRON["VALUE"]
            if (from) put(from, to, ENVIRON["VALUE"])
            else if (home_kind == "braces") put(home_at, home_at, " " entry (substr(text, home_at) ~ /^[ \t]*[}]/ ? " " : ","))
            else if (home_kind == "line") put(home_at, home_at, "  " entry "\n")
            else printf "%s\n[%s]\n  %s = %s\n", text, dotted(parent), substr(key, length(parent) + 2), ENVIRON["VALUE"]
        }'
}
