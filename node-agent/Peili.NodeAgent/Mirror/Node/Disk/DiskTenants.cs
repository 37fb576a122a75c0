namespace Peili.NodeAgent.Mirror.Node.Disk;

/// <summary>Returns the tenants of the disk. They depend on <see cref="NodeDisk"/>, so its constructor cannot take them.</summary>
internal delegate IEnumerable<IDiskTenant> DiskTenants();
