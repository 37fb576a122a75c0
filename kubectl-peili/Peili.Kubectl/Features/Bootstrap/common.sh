# With PEILI_ROOT, it changes the files of a machine image in that directory, and restarts nothing.
root=${PEILI_ROOT:-}

fail() {
    printf 'peili: %s\n' "$*" >&2
    exit 1
}

toml_string() {
    printf '"%s"' "$(printf '%s' "$1" | sed 's/[\\"]/\\&/g')"
}

# write FILE TEXT: replaces the file atomically, and keeps its permissions.
write() {
    mkdir -p "$root${1%/*}"
    target=$(readlink -f "$root$1")
    if [ -e "$target" ]; then cp -p "$target" "$target.peili"; fi
    printf '%s\n' "$2" >"$target.peili"
    mv "$target.peili" "$target"
    printf 'peili: wrote %s\n' "$1"
}

# Prints the folder that containerd reads for a registry: the first that exists.
folder_of() {
    for parent in "$hosts" ${more_hosts:+"$more_hosts"}; do
        for name in "$(echo "$1" | sed 's/:\(.*\)/_\1_/')" "$1" _default; do
            if [ -d "$root$parent/$name" ]; then printf '%s\n' "$parent/$name" && return; fi
        done
    done
}

# Prints the certificates of a folder. containerd finds them by itself only if there is no hosts.toml.
certificates_of() {
    authorities='' clients=''
    for file in "$root$1"/*.crt "$root$1"/*.cert; do
        [ -f "$file" ] || continue
        name=${file#"$root"} key=${file%.cert}.key
        [ -f "$key" ] || key=$file
        case $file in
            *.crt) authorities="$authorities$(toml_string "$name")," ;;
            *) clients="${clients}[$(toml_string "$name"), $(toml_string "${key#"$root"}")]," ;;
        esac
    done
    [ -z "$authorities" ] || printf 'ca = [%s]\n' "${authorities%,}"
    [ -z "$clients" ] || printf 'client = [%s]\n' "${clients%,}"
}

# Adds the address behind the existing mirrors, and before the registry. It cannot resolve tags, so it cannot choose what runs.
# The agent removes the marked lines.
add_entries() {
    for registry in $registries; do
        found=$(folder_of "$registry")
        [ -n "$found" ] && [ -s "$root$found/hosts.toml" ] || continue
        case $found in "$hosts"/*) ;; *) fail "the agent cannot edit $found; move that folder to $hosts" ;; esac
        if grep -q '^[[:space:]]*host[[:space:]]*=' "$root$found/hosts.toml" && ! grep -qF "$url" "$root$found/hosts.toml"; then
            fail "$found/hosts.toml has its hosts in braces, from which the agent could not remove the entry; use [host.\"URL\"] tables"
        fi
    done

    for registry in $registries; do
        found=$(folder_of "$registry")
        case $found in
            "$hosts"/*) folder=$found mark=$file_mark ;;
            *) folder=$hosts/$registry mark=$folder_mark ;;
        esac
        if [ -n "$found" ] && [ -s "$root$found/hosts.toml" ]; then
            if grep -qF -e "\"$url\"" -e "'$url'" "$root$folder/hosts.toml"; then continue; fi
            others=$(sed "/ $entry_mark\$/d" "$root$folder/hosts.toml") # without the address of an earlier run
        else
            others=$(printf '%s\nserver = ""\n' "$mark" && if [ -n "$found" ]; then certificates_of "$found"; fi)
        fi
        write "$folder/hosts.toml" "$others
[host.\"$url\"] $entry_mark
  capabilities = [\"pull\"] $entry_mark
  dial_timeout = \"2s\" $entry_mark"
    done
}
