namespace Skep.Wrapper;

/// <summary>A device file of the host.</summary>
/// <param name="Below">Its path below the folder that was searched, with a leading slash; empty if that was the file.</param>
/// <param name="Type">c or b.</param>
internal sealed record DeviceNode(string Below, string Type, uint Major, uint Minor, int Mode, uint Uid, uint Gid);
