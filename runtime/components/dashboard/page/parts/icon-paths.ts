/** Line icons on a grid of 24 units. */
export const iconPaths = {
  overview: 'M3 12h4l3-7 4 14 3-7h4',
  machines: 'M4 4h16v7H4zM4 13h16v7H4zM8 7.5h.01M8 16.5h.01',
  applications: 'M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z',
  volumes: 'M5 6a7 3 0 1 0 14 0A7 3 0 1 0 5 6v12a7 3 0 0 0 14 0V6M5 12a7 3 0 0 0 14 0',
  graphs: 'M4 4v16h16M8 15l4-5 3 3 5-7',
  system: 'M4 7h9m4 0h3M4 17h3m4 0h9M13 7a2 2 0 1 0 4 0 2 2 0 1 0-4 0M7 17a2 2 0 1 0 4 0 2 2 0 1 0-4 0',
  good: 'M5 13l4 4L19 7',
  warning: 'M12 4l9 16H3zM12 10v4m0 3v.01',
  critical: 'M8 3h8l5 5v8l-5 5H8l-5-5V8zM12 8v5m0 3v.01',
  neutral: 'M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M12 11v5m0-8v.01',
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  next: 'M9 6l6 6-6 6',
  back: 'M15 6l-6 6 6 6',
};
