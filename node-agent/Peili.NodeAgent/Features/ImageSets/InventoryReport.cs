using System.Security.Cryptography;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.Containerd;

namespace Peili.NodeAgent.Features.ImageSets;

/// <summary>
/// Reports all images of this node while the operator asks for them. The operator then finds the holders of a new ImageSet's or
/// workload's image without a call. Thread-safe.
/// </summary>
internal sealed class InventoryReport(ImageStoreWatcher watcher, HeldImages images)
{
    private readonly Lock _lock = new();

    /// <summary>The version that was last announced, or first reported. Null while the operator wants no inventory.</summary>
    private ulong? _announced;

    /// <summary>True if a reply had another version since. The inventory may have changed back, and the operator must read that.</summary>
    private bool _hasReportedOther;

    public bool IsWanted
    {
        get
        {
            lock (_lock)
            {
                return _announced is not null;
            }
        }
    }

    /// <summary>Returns the inventory for a status reply; null if the request does not ask for it.</summary>
    public Inventory? Answer(StatusRequest request)
    {
        if (!request.HasWantsInventory)
        {
            return null;
        }

        var inventory = request.WantsInventory ? Read() : null;
        lock (_lock)
        {
            _announced = inventory is null ? null : _announced ?? inventory.Version;
            _hasReportedOther |= inventory?.Version != _announced;
        }

        if (inventory?.Version == request.KnownInventory)
        {
            inventory.Images.Clear();
        }

        return inventory;
    }

    /// <summary>Returns true once for each change of an inventory that the operator wants.</summary>
    public bool TryAnnounce()
    {
        if (!IsWanted)
        {
            return false;
        }

        var version = Read().Version;
        lock (_lock)
        {
            if (_announced is null || (_announced == version && !_hasReportedOther))
            {
                return false;
            }

            _announced = version;
            _hasReportedOther = false;
            return true;
        }
    }

    private Inventory Read()
    {
        var inventory = new Inventory();
        if (watcher.Current is not { } snapshot)
        {
            return inventory;
        }

        // containerd also names each image by its ID, which no pod can pull.
        var names = snapshot.Targets.Keys.Where(name => !Digest.TryParse(name, out _)).ToList();
        inventory.TooLarge = names.Count > AgentMethods.MaxInventoryImages;
        if (!inventory.TooLarge)
        {
            inventory.Images.AddRange(names.Order(StringComparer.Ordinal).Select(name => Describe(snapshot, name)));
        }

        inventory.Version = BitConverter.ToUInt64(SHA256.HashData(inventory.ToByteArray()));
        return inventory;
    }

    private InventoryImage Describe(ImageStoreSnapshot snapshot, string name)
    {
        var image = images.Find(snapshot, name)!.Value;
        return new InventoryImage
        {
            Name = name,
            Digest = image.Target.ToString(),
            Size = image.Size,
            Layers = image.Layers,
            LacksFirstEntry = image.Gap == EntryGap.FirstEntry,
            LacksOtherEntry = image.Gap == EntryGap.OtherEntry,
            ForeignDigest = image.Foreign?.ToString() ?? "",
        };
    }
}
