# Files that are generated from registries.yaml would replace the entry, or be hidden by it. Their endpoints can also resolve tags.
for registry in $registries '[*]'; do
    key="(^|[[:space:]{,])[\"']?${registry}[\"']?:([[:space:]]|$)"
    if [ -f "$root$registries_yaml" ] && sed 's/#.*//' "$root$registries_yaml" | grep -qE "$key"; then
        fail "$registries_yaml has an entry for \"*\" or for one of: $registries. Remove it, or use an image tarball instead"
    fi
done

add_entries
if [ -n "$sandbox_image" ]; then write "$config" "pause-image: \"$sandbox_image\""; fi
