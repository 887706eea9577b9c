/** Turns a failed connection to the relay into a problem that says what to do. Pure. */
import { headed, type Problem, problemOf } from '../../base/problems/problem.ts';
import type { Failure } from './ssh-client.ts';

export const subject = 'Addon remote-access';

interface Site {
  readonly relay: string;
  readonly user: string;
  readonly isInFleet: boolean;
}

export function explainFailure({ kind, detail }: Failure, { relay, user, isInFleet }: Site): Problem {
  const printKeys = isInFleet ? 'trivet fleet relay-keys' : 'trivet remote-access key';
  const addKey = `Put the output of "${printKeys}" into /etc/ssh/trivet-sites on the relay`;
  const configure = 'configure sshd as "trivet remote-access sshd-config" prints';
  const reason = detail && ` (${detail})`;
  const problem = (code: 'RelayUnreachable' | 'RelayUntrusted' | 'RelayRefuses', text: string) =>
    problemOf(code, subject, { ...headed(text), isOfUplink: true });
  switch (kind) {
    case 'unreachable':
      return problem(
        'RelayUnreachable',
        `The relay ${relay} cannot be reached${reason}. Check that its sshd runs, and that the site’s firewall or proxy allows the port. Many allow only port 443.`,
      );
    case 'ended':
      return problem(
        'RelayUnreachable',
        `The login at the relay ${relay} has not finished${reason}. Check that an SSH server listens at this port, and read its log.`,
      );
    case 'hostKey':
      return problem(
        'RelayUntrusted',
        `The server at ${relay} has a host key that is not in the setting hostKeys${reason}. If the relay has a new key, add its /etc/ssh/ssh_host_ed25519_key.pub to the setting. Otherwise, somebody intercepts the connection.`,
      );
    case 'key':
      return problem(
        'RelayRefuses',
        `The relay ${relay} refuses the site’s key. ${addKey}, check that it has the account ${user}, and ${configure}.`,
      );
    case 'listener':
      return problem(
        'RelayRefuses',
        `The relay ${relay} refuses the site’s listeners. ${addKey}, in place of the site’s earlier line, and ${configure}.`,
      );
    case 'notStarted':
      return problemOf(
        'AddonMisconfigured',
        subject,
        `The addon remote-access cannot start ssh${reason}. It needs OpenSSH 8.7 or later, and the unit trivet-remote-access.path, which "trivet install" writes on machines that run containers.`,
      );
  }
}
