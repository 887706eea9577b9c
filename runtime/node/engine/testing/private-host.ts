export * from '../../../private-host/private-host.ts';
