using Microsoft.Win32.SafeHandles;
using Peili.Containerd.Files;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Common;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>A blob that the scripted containerd is receiving, and the real <see cref="GrowingBlob"/> as which the agent sees it.</summary>
internal sealed class ScriptedIngest
{
    private readonly Blob _blob;
    private readonly Action<GrowingBlob, GrowingBlobState> _onChange;
    private readonly SafeFileHandle? _ownFile;
    private long _firstWrongByte = long.MaxValue;

    /// <param name="blob">The expected content.</param>
    /// <param name="mayBeDamaged">True to write the bytes to a file. Otherwise readers get them from the blob's shared file.</param>
    /// <param name="onChange">Told of each new state.</param>
    public ScriptedIngest(Blob blob, bool mayBeDamaged, Action<GrowingBlob, GrowingBlobState> onChange)
    {
        _blob = blob;
        _onChange = onChange;
        _ownFile = mayBeDamaged ? Blob.CreateFile([]) : null;
        Growing = new GrowingBlob(blob.Digest, blob.Length, _ownFile ?? blob.Open(), default(FileStatus));
    }

    public GrowingBlob Growing { get; }

    /// <summary>The bytes that have arrived. containerd writes them a mebibyte at a time.</summary>
    public long Received { get; private set; }

    public bool IsIntact => _firstWrongByte >= Received;

    /// <summary>Begins an attempt. Bytes that the last one had not written are lost.</summary>
    public void Open()
    {
        Received = Growing.Length;
        _firstWrongByte = IsIntact ? long.MaxValue : _firstWrongByte;
        Growing.IsClosed = false;
        Set(GrowingBlobState.Waiting, Received);
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.SequenceEqual(_blob.Bytes.Span.Slice((int)Received, bytes.Length)))
        {
            _firstWrongByte = Math.Min(_firstWrongByte, Received);
        }

        if (_ownFile is not null)
        {
            RandomAccess.Write(_ownFile, bytes, Received);
        }

        Received += bytes.Length;
        var written = Received == _blob.Length ? Received : Received - (Received % TransferLimits.IngestStep);
        if (written > Growing.Length)
        {
            Set(GrowingBlobState.Fetching, written);
        }
    }

    /// <summary>Ends an attempt. Only a released ingest can be opened again.</summary>
    public void Close(GrowingBlobState state)
    {
        Growing.IsClosed = true;
        Set(state, Growing.Length);
        if (state != GrowingBlobState.Released)
        {
            Growing.Release();
        }
    }

    private void Set(GrowingBlobState state, long length)
    {
        if (Growing.Set(state, length))
        {
            _onChange(Growing, state);
        }
    }
}
